import { ok } from 'node:assert';
import { expect } from 'vitest';
import { addressOf } from '../../scripts/lab/containers.ts';
import type { Host } from '../../scripts/lab/host.ts';
import { onAll, waitUntil } from '../../scripts/lab/processes.ts';
import { connectionsOf, environmentFile, waitForCluster } from '../../scripts/lab/weave.ts';
import { describeFinding, type Finding } from './operator.ts';
import { siteWords } from './record-hosts.ts';
import type { Site } from './site.ts';

/** Every container reaches all that it should, by address and by name. */
export const expectContainersTalk = async ({ workload }: Site): Promise<void> => {
  let failures: string[] = [];
  const allAnswer = async () => {
    failures = await workload.failures();
    return failures.length === 0;
  };
  await waitUntil('all containers reach each other', allAnswer, 60).catch((error: Error) => {
    throw new Error([error.message, ...failures].join('\n  '));
  });
};

/** Each application runs, by the word of systemd and of its container. It has no time to get there, since a change waits for that. */
export const expectApplicationsRun = async ({ workload }: Site): Promise<void> => {
  for (const application of workload.applications) {
    const { host, name } = application;
    const { stdout } = await host.attempt(`systemctl is-active ${name}`);
    expect(stdout.trim(), `${name}.service on ${host.name}`).toBe('active');
    expect(await addressOf(application), `the address of ${name}`).not.toBe('');
  }
};

/** `status` and `traffic` report nothing but what is true of the site. */
export const expectNoFalseFinding = async (site: Site): Promise<void> => {
  const { operator, layout, peersDown } = site;
  const down = peersDown.flatMap((host) => [host.name, host.address, site.peerAddress(host)]);
  const isAboutPeerDown = ({ peers, title }: Finding) =>
    down.some((word) => peers.includes(word) || title.includes(word));
  // The hosts share one machine, which may well be slow.
  const trueIds = ['host-slow', ...layout.trueFindings];
  // Of two peers, one that names the other has a full list, so it is the other's list that is wrong.
  if (!layout.listsAllPeers && layout.peers - peersDown.length === 2) trueIds.push('list-drift');
  const hasLostPeer = site.hosts.slice(0, layout.peers).some((host) => !site.peers.includes(host));
  if (hasLostPeer && (await siteWords(site)).passwords.length > 0) trueIds.push('password-outside');
  for (const command of ['status', 'traffic']) {
    const { code, findings } = await operator.findings(command);
    const untrue = findings.filter((one) => !trueIds.includes(one.id) && !isAboutPeerDown(one));
    ok(untrue.length === 0, `${command} has false findings:\n${untrue.map(describeFinding).join('\n')}`);
    if (down.length > 0 && command === 'status')
      ok(findings.some(isAboutPeerDown), 'status misses the peer that is down.');
    const hasTrueWarning = findings.some(
      ({ id, severity }) => severity !== 'info' && id !== 'host-slow' && trueIds.includes(id),
    );
    if (down.length > 0 || code === 0 || (code === 3 && hasTrueWarning)) continue;
    await operator.ask(command);
    throw new Error(`${command} ended with ${code}, although containers lose nothing.`);
  }
};

/** The addresses that a host would dial at its next start, by its own file and its own resolver. */
const listedAddresses = async (host: Host, file: string): Promise<string[]> => {
  const addresses = await host.run(`
    . ${file}
    for entry in $PEERS $WEAVE_PEERS; do
      { getent ahostsv4 "\${entry%:6783}" || echo "$entry"; } | awk 'NR == 1 { print $1 }'
    done`);
  return addresses.split('\n').filter(Boolean);
};

/** PEERS on each running peer names every other peer once, on the peers' network, and nothing else. */
export const expectCompletePeers = async (site: Site): Promise<void> => {
  for (const host of site.runningPeers) {
    const optional = [host, ...(site.layout.listsAllPeers ? [] : site.peersDown)].map((one) =>
      site.peerAddress(one),
    );
    const others = (addresses: string[]) => addresses.filter((one) => !optional.includes(one)).toSorted();
    const listed = await listedAddresses(host, site.layout.startup.environmentFile ?? environmentFile);
    const wanted = site.peers.map((peer) => site.peerAddress(peer));
    expect(others(listed), `PEERS on ${host.name} is ${listed.join(' ')}`).toEqual(others(wanted));
  }
};

/** When weave's container was last started; empty if there is none. */
export const weaveStartedAt = async (host: Host): Promise<string> =>
  (await host.attempt("docker container inspect -f '{{.State.StartedAt}}' weave")).stdout.trim();

/** What a change could touch on the running hosts: weave's files, images and container. */
export const fingerprint = ({ hosts }: Site, { withLock = true } = {}): Promise<string[][]> =>
  onAll(
    hosts.filter(({ isUp }) => isUp),
    async (host) => [
      await host.run(`
      find /etc /opt /usr/local ${withLock ? '/var/lib/weave-console' : ''} -path '*weave*' -xtype f -exec sha256sum {} + | sort
      docker images -q | sort`),
      await weaveStartedAt(host),
    ],
  );

/** After a reboot of all hosts, the peers link, applications and new containers reach each other, and a removed host stays out. */
export const expectClusterSurvivesReboot = async (site: Site): Promise<void> => {
  const { workload, peers, layout } = site;
  const running = site.hosts.filter(({ isUp }) => isUp);
  // If Docker starts weave at boot, weave's unit fails, and systemd starts no unit that requires it.
  const staying = layout.trueFindings.includes('restart-policy') ? [] : workload.applications;
  const endpoints = running.flatMap((host) => workload.on(host)).filter((one) => !staying.includes(one));
  await workload.discard(endpoints);
  await site.reboot(running);
  await waitForCluster(peers);
  // No address of `weave expose` outlives a reboot that the console doesn't guide.
  for (const { host } of endpoints.filter(({ by }) => by === 'expose')) await workload.expose(host);
  await onAll(peers, (host) => workload.start(host, `fresh${host.number}`));
  await expectContainersTalk(site);
  for (const host of running.filter((one) => !peers.includes(one)))
    expect(await connectionsOf(host), `weave on the removed ${host.name}`).toBeNull();
};
