import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type DemoCluster, type DemoOptions, startDemo } from '../../../source/demo/cluster.ts';
import { rootOf } from '../demo/demo-root.ts';
import { startCli } from '../program/cli.ts';
import { type Keyboard, openScreen, type Screen } from '../program/pty.ts';

const size = { columns: 140, rows: 44 };

/** A demo and a console in a terminal, and the way to put both away. */
export type Journey = {
  readonly demo: DemoCluster;
  readonly screen: Screen;
  readonly end: () => Promise<void>;
};

/** Starts a demo and the console over it; `args` in front of `--config`. */
export const openJourney = async (options: DemoOptions, args: readonly string[] = []): Promise<Journey> => {
  const demo = await startDemo({ seed: 7, speed: 10, ...options });
  const screen = openScreen([...args, '--config', demo.configFile], size, {
    XDG_STATE_HOME: join(demo.configFile, '..'),
  });
  return {
    demo,
    screen,
    end: async () => {
      await screen.kill();
      await demo.stop();
    },
  };
};

/** The box that needs a person: its title, and the question or the news in it. */
export const boxOf = (text: string): { readonly title: string; readonly says: string } => {
  const lines = text.split('\n');
  const top = lines.findIndex((line) => line.startsWith(' ┏━ '));
  const words = (line = ''): string => line.replaceAll(/^ ┏━ | [━]*┓.*$|^ ┃ | ┃.*$/g, '').trim();
  return { title: words(lines[top]), says: top < 0 ? '' : words(lines[top + 1]) };
};

/** How long (ms) something may stand in the way before it counts as stuck: links that are not up yet, say. */
const patience = 120_000;

/** Types as a person does, behind what is asked: a word that comes in one piece counts as pasted, and answers nothing. */
export const typeOut = async (screen: Keyboard, word: string): Promise<number> => {
  for (const [at, letter] of [...word].entries()) {
    screen.type(letter);
    await screen.until((now) => now.includes(`: ${word.slice(0, at + 1)}_`));
  }
  screen.type('\r');
  return word.length + 1;
};

/** How a person goes through a change. */
export type Walk = {
  /** Warnings that are expected, and accepted. */
  readonly warning?: RegExp;
  /** Questions whose step is skipped. */
  readonly skips?: RegExp;
  /** Where it stops: the question is left open. */
  readonly upTo?: RegExp;
};

/**
 * Answers each question from the plan on, as a person does who has read it, to the end. Resolves with how many keys that
 * took, and how many steps were confirmed.
 */
export const walk = async (
  screen: Screen,
  { warning, skips, upTo }: Walk = {},
): Promise<{ readonly keys: number; readonly steps: number }> => {
  let keys = 0;
  let steps = 0;
  const press = (key: string): void => {
    keys += 1;
    screen.type(key);
  };
  const asked =
    /^(plan|your decision|your work|\d+ warning|warning|failed|result unknown|lock lost|paused|done)/;
  for (;;) {
    const text = await screen.until((now) => asked.test(boxOf(now).title), patience);
    const { title, says } = boxOf(text);
    const warns = /warning/.test(title);
    if (title === 'done' || (!warns && upTo?.test(says))) return { keys, steps };
    const isOver = (now: string) => boxOf(now).title !== title || boxOf(now).says !== says;
    const gone = async () => {
      const again = /Press the key again in a moment|The screen changed/;
      while (again.test(await screen.until((now) => isOver(now) || again.test(now), patience))) {
        await screen.until((now) => !again.test(now), patience);
        if (!isOver(screen.text())) press('y');
      }
    };
    if (warns) {
      if (!warning?.test(text.replaceAll(/[\s┃]+/g, ' '))) throw new Error(`nobody expected this:\n${text}`);
      press('a');
    } else if (skips?.test(says)) {
      press('s');
      await screen.until(/Skip this step/);
      press('y');
    } else if (/^(plan|your decision|your work)/.test(title)) {
      // A question that is longer than the screen is confirmed only after its end.
      while (/read to the end to decide/.test(screen.text())) {
        const before = screen.text();
        press(' ');
        await screen.until((now) => now !== before);
      }
      press('y');
      if (title.startsWith('your ')) steps += 1;
      if (title.startsWith('your decision: ')) {
        const prompt = /Type (\S+) to confirm: _/;
        const [, word] = prompt.exec(await screen.until((now) => prompt.test(now) || isOver(now))) ?? [];
        if (word !== undefined) keys += await typeOut(screen, word);
      }
    } else throw new Error(`the change does not go on:\n${text}`);
    await gone();
  }
};

/** The environment file of a host; null without one. */
export const environmentFile = (demo: DemoCluster, address: string): string | null => {
  const path = join(rootOf(demo, address), 'etc/sysconfig/weave');
  return existsSync(path) ? readFileSync(path, 'utf8') : null;
};

/** The cluster as the output of `status --json` tells it. */
export const summarizeStatus = ({ stdout }: { readonly stdout: string }) => {
  const { peers, quorum, findings } = JSON.parse(stdout) as {
    peers: { address: string; state: string; ipam: { phase: string; owned: number } }[];
    quorum: { mesh: object };
    findings: { id: string }[];
  };
  return {
    members: peers.map(({ address }) => address),
    states: [...new Set(peers.map(({ state }) => state))],
    phases: [...new Set(peers.map(({ ipam }) => ipam.phase))],
    owned: peers.reduce((sum, { ipam }) => sum + ipam.owned, 0),
    mesh: quorum.mesh,
    findings: findings.map(({ id }) => id),
  };
};

/** The cluster after the change. */
export const statusAfter = async (demo: DemoCluster) =>
  summarizeStatus(await startCli(['status', '--once', '--json', '--config', demo.configFile]).ended);

/** How many addresses the whole range of the demo has. */
export const wholeRange = 1_048_576;

/** What `statusAfter` tells of a healthy cluster of these members. */
export const healthy = (members: readonly string[]) => ({
  members,
  states: ['ready'],
  phases: ['ready'],
  owned: wholeRange,
  mesh: { configured: members.length, connected: members.length },
  findings: [],
});
