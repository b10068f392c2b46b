import { setTimeout as sleep } from 'node:timers/promises';
import type { DemoCluster } from '../../source/demo/cluster.ts';
import { addressNumber, restoreContainers, runContainer } from '../../source/demo/world/containers.ts';
import { runningWeaver } from '../../source/demo/world/host.ts';
import type { Screen } from '../../test/support/program/pty.ts';
import { conditions } from '../site/conditions.ts';

/** So that weave notices a cut within a round. The console runs in real time. */
export const SPEED = 5;
const ESC = '\u001b';
/** Findings, links, addresses, events, lock, config, help, a peer and its log. */
const TOUR = [...['f', 'm', 'i', 'e', 'l', 'A', '?', 'j\ro'].join(ESC), ESC];

const untilHeader = (screen: Screen, holds: (header: string) => boolean, limit = 120_000) =>
  screen.until((text) => holds(text.split('\n')[0] ?? ''), limit);

export const untilHealthy = (screen: Screen, peers: number) =>
  untilHeader(screen, (header) => new RegExp(`✔ healthy.* ${peers} of ${peers}.*lock free`).test(header));

/** Runs a traffic test from the keyboard. Resolves with whether it proved the traffic. */
const testTraffic = async (screen: Screen): Promise<boolean> => {
  const isTesting = (header: string) => /\btesting\b/.test(header);
  // The console refuses a test while it is still checking a peer.
  const start = (tries: number): Promise<unknown> => {
    screen.type('t');
    return untilHeader(screen, isTesting, 3000).catch((error) =>
      tries > 1 ? start(tries - 1) : Promise.reject(error),
    );
  };
  await start(10);
  const text = await untilHeader(screen, (header) => !isTesting(header));
  screen.type(ESC);
  await sleep(400);
  return /^.*traffic (proved|✔)/.test(text);
};

/** Replaces the newest containers of each host by others with new names and ids, as short-lived jobs come and go. */
const replaceJobs = ({ testbed: { world, peers } }: DemoCluster, round: number): void => {
  for (const { host } of peers) {
    const weaver = runningWeaver(host);
    if (weaver === null) continue;
    for (const [at, { addresses }] of host.containers.splice(-conditions.jobs).entries()) {
      for (const index of addresses.map((one) => weaver.allocated.indexOf(addressNumber(one))))
        if (index >= 0) weaver.allocated.splice(index, 1);
      runContainer(world, host, {
        name: `job-${round}-${at}-${host.id}`,
        method: 'proxy',
        restartPolicy: 'no',
      });
    }
  }
};

const lookAround = async (screen: Screen): Promise<void> => {
  for (const key of TOUR) {
    screen.type(key);
    await sleep(400);
  }
};

/** Breaks the cluster in every way, and repairs it. Rejects if the console doesn't show both. */
export const round = async (demo: DemoCluster, screen: Screen, number: number) => {
  const { faults, testbed, peers } = demo;
  const { world } = testbed;
  const ids = testbed.peers.map(({ host }) => host.id);
  const [hung = '', rebooted = '', killed = '', left = '', right = ''] = world.dice.shuffle(ids);
  // The menu of faults has only the first and last hosts.
  const muted = ids.at(number % 3);
  const dropped = ids.at(-1 - (number % 3));

  replaceJobs(demo, number);
  await faults.run(`mute ${muted}`);
  await faults.run(`drop ${dropped}`);
  world.hang(hung, true);
  world.exit(killed, 137);
  world.cut([left], [right]);
  void testbed.machine(rebooted).reboot();
  await lookAround(screen);
  await faults.run(`drop ${dropped}`);
  world.cut(...testbed.sides);
  await lookAround(screen);
  await untilHeader(screen, (header) => !header.includes('✔ healthy'));
  await testTraffic(screen);

  await faults.run('heal');
  await faults.run(`unmute ${muted}`);
  world.hang(hung, false);
  await testbed.machine(killed).start();
  await lookAround(screen);
  // A failed test stays a finding until one passes, and the links take a while to come back.
  for (let attempt = 1; ; attempt++) {
    for (const { host } of testbed.peers) restoreContainers(world, host);
    if (await testTraffic(screen)) break;
    if (attempt === 20) throw new Error(`The traffic did not come back. The screen is:\n${screen.text()}`);
    await sleep(2000);
  }
  await untilHealthy(screen, peers.length);
};
