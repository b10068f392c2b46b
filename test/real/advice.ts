import type { Host } from '../../scripts/lab/host.ts';
import { onAll } from '../../scripts/lab/processes.ts';
import { connectionsOf, waitForCluster } from '../../scripts/lab/weave.ts';
import { runChange } from './confirm-steps.ts';
import type { Finding } from './operator.ts';
import type { Site } from './site.ts';

/** A check in schema/plan.schema.json. */
type Check = {
  readonly id: string;
  readonly level: string;
  readonly text: string;
  readonly details: string[];
};

/** The harmless change that a text advises, as the words of its command. */
const advisedChange = (text: string): string[] | undefined =>
  /weave-console (adopt|sync(?: \w[\w.-]*\w)?)/.exec(text)?.[1]?.split(' ');

/** The harmless change that a finding offers or advises. */
const offeredChange = ({ fix, remedy }: Finding): string[] | undefined => {
  if (fix?.kind === 'align')
    return ['sync', /Sync the config from (\w[\w.-]*\w)/.exec(remedy)?.[1] ?? fix.target ?? ''];
  return fix?.kind === 'adopt' ? ['adopt'] : advisedChange(remedy);
};

/** The hosts that a text names, by name or by any address. */
const hostsIn = (site: Site, text: string): Host[] => {
  const words: readonly string[] = text.match(/\w[\w.-]*\w/g) ?? [];
  return site.hosts.filter((host) =>
    [host.name, host.address, site.peerAddress(host)].some((one) => words.includes(one)),
  );
};

/** Matches advice on a firewall: its hosts, and its commands for ufw or iptables. */
const firewallAdvice = /\bon ([^:\n]+): ((?:for|ufw|iptables) .*(?:proto \w+|-j ACCEPT)(?:; done)?)/gi;

/** Makes `iptables` also keep its rule over a reboot, in the file that the advice names. */
const lastingIptables = `iptables() { command iptables "$@"; sed -i "/^COMMIT/i $*" /etc/ufw/before.rules; }`;

const firewallCommands = (site: Site, text: string) =>
  [...text.matchAll(firewallAdvice)].flatMap(([, where = '', commands]) =>
    hostsIn(site, where).map((host) => ({ host, script: `${lastingIptables}\n${commands}` })),
  );

/** Matches the advice to give the image of weave's data container its name again: the hosts, and the command. */
const imageAdvice = /Docker on (.+?) ha(?:s|ve) no image.*?(docker tag \$\(.*?\) \S+:latest)/gs;

const imageCommands = (site: Site, text: string) =>
  [...text.matchAll(imageAdvice)].flatMap(([, where = '', script = '']) =>
    hostsIn(site, where).map((host) => ({ host, script })),
  );

/** Makes the harmless change that a finding offers, if there is one. */
export const makeOfferedChange = async (site: Site): Promise<void> => {
  const { findings } = await site.operator.findings('status');
  const finding = findings.find(offeredChange);
  const change = finding && offeredChange(finding);
  if (change) await runChange(site.operator, change);
};

/** Adds a host that runs weave and that PEERS lacks, as its finding advises for one that is to be a fixed peer. */
const addUnlistedPeer = async (site: Site): Promise<void> => {
  const { findings } = await site.operator.findings('status');
  const remedy = findings.find(({ id }) => id === 'not-in-peers')?.remedy ?? '';
  const [, host] = /weave-console add (\w[\w.-]*\w)/.exec(remedy) ?? [];
  if (!host) return;
  await runChange(site.operator, ['add', host]);
  // Its weave was not restarted, so it still dials by its old list.
  const after = await site.operator.findings('status');
  const repairs = after.findings.flatMap(({ id, repair = [] }) => (id === 'list-drift' ? repair : []));
  for (const { address, command } of repairs) await onAll(hostsIn(site, address), (on) => on.run(command));
};

const adviceOf = (checks: readonly Check[]): string =>
  checks.flatMap(({ text, details }) => [text, ...details]).join('\n');

/** Without its images and a registry, a host boots without weave. The plan of its restart must say how to get them. */
const startAfterFailedPull = async (site: Site, host: Host): Promise<void> => {
  await host.attempt('systemctl is-system-running --wait');
  if ((await connectionsOf(host)) !== null) return;
  const { checks } = await site.operator.json<{ checks: Check[] }>('plan', 'restart', host.name);
  const command = imageCommands(site, adviceOf(checks)).find((one) => one.host === host);
  if (!command) return;
  await host.run(command.script);
  await makeOfferedChange(site);
  await runChange(site.operator, ['restart', host.name]);
};

/** Boots the peers that are down, and makes the change that a finding then offers for them. */
export const bringPeersBack = async (site: Site): Promise<void> => {
  site.operator.note('the peer that was down boots');
  await onAll(site.peersDown, async (host) => {
    await host.boot();
    await startAfterFailedPull(site, host);
  });
  await waitForCluster(site.peers);
  await makeOfferedChange(site);
  // Only a site whose PEERS never named the host can have made its list without it.
  if (!site.layout.listsAllPeers) await addUnlistedPeer(site);
};

/** Works on the site as the advice says. Throws if that is nothing that this site should need. */
const repairSite = async (site: Site, blocking: readonly Check[], advice: string): Promise<void> => {
  const change = advisedChange(advice);
  if (change) return runChange(site.operator, change);
  const isBlockedBy = (check: string) => blocking.some(({ id }) => id === check);
  if (site.peersDown.length > 0 && isBlockedBy('majority')) return bringPeersBack(site);
  const commands = [...firewallCommands(site, advice), ...imageCommands(site, advice)];
  for (const { host, script } of commands) await host.run(script);
  if (commands.length > 0) return;
  throw new Error(
    `The plan is blocked by ${blocking.map(({ id }) => id).join(', ')}, for no reason that the site gives:\n${advice}`,
  );
};

/** Does what a blocked plan tells a person to do. Returns the arguments with which to plan again. */
export const followAdvice = async (site: Site, args: readonly string[]): Promise<readonly string[]> => {
  const { checks } = await site.operator.json<{ checks: Check[] }>('plan', ...args);
  const blocking = checks.filter(({ level }) => level === 'block' || level === 'unknown');
  const advice = adviceOf(blocking);
  // Only a single peer can leave open which network is meant.
  if (site.peers.length === 1 && advice.includes('--address IP'))
    return [...args, '--address', site.peerAddress(site.newHost)];
  await repairSite(site, blocking, advice);
  return args;
};
