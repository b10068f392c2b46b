import { setTimeout as sleep } from 'node:timers/promises';
import type { DemoCluster } from '../../source/demo/cluster.ts';
import type { Screen } from '../../test/support/pty.ts';

/** So that weave notices a cut within a round. The console runs in real time. */
export const SPEED = 5;
const ESC = '\u001b';
/** Findings, links, addresses, events, lock, config, help, a peer and its log. */
const TOUR = [...['f', 'm', 'i', 'e', 'l', 'A', '?', 'j\ro'].join(ESC), ESC];

export const untilHealthy = (screen: Screen, peers: number) =>
  screen.until(new RegExp(`✔ healthy +quorum ok: ${peers} of ${peers}.*lock free`), 120_000);

const lookAround = async (screen: Screen): Promise<void> => {
  for (const key of TOUR) {
    screen.type(key);
    await sleep(400);
  }
};

/** Breaks the cluster in every way, and repairs it. Rejects if the console doesn't show both. */
export const round = async ({ faults, stage, peers }: DemoCluster, screen: Screen, number: number) => {
  const { world } = stage;
  const ids = stage.peers.map(({ host }) => host.id);
  const [hung = '', rebooted = '', killed = '', left = '', right = ''] = world.dice.shuffle(ids);
  // The menu of faults has only the first and last hosts.
  const [muted, dropped] = [ids.at(number % 3), ids.at(-1 - (number % 3))];

  await faults.run(`mute ${muted}`);
  await faults.run(`drop ${dropped}`);
  world.hang(hung, true);
  world.exit(killed, 137);
  world.cut([left], [right]);
  void stage.machine(rebooted).reboot();
  await lookAround(screen);
  await faults.run(`drop ${dropped}`);
  world.cut(...stage.sides);
  await lookAround(screen);
  await screen.until(/degraded/);
  await lookAround(screen);

  await faults.run('heal');
  await faults.run(`unmute ${muted}`);
  world.hang(hung, false);
  await stage.machine(killed).start();
  await lookAround(screen);
  await untilHealthy(screen, peers.length);
};
