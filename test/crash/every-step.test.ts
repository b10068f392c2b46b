import { beforeAll, expect, it } from 'vitest';
import { withPlayers } from '../simulation/players.ts';
import { parseSchedule } from '../simulation/schedule.ts';
import type { Player, RunResult } from '../simulation/search.ts';
import { sampleEvery } from '../support/runner/depth.ts';

let play: Player;
beforeAll(async () => {
  const [opened, over] = [Promise.withResolvers<Player>(), Promise.withResolvers<void>()];
  const closed = withPlayers(1, undefined, ([player]) => {
    opened.resolve(player as Player);
    return over.promise;
  });
  closed.catch(opened.reject);
  play = await opened.promise;
  return () => {
    over.resolve();
    return closed;
  };
});

/** A strict run ends in a complete, healthy cluster with the result of its last change, or in a violation. */
const strictSchedule = (head: string, ...events: readonly string[]): string =>
  [`seed 1 ${head} strict`, ...events].filter(Boolean).join('; ');

/** The moments to kill a console at: each command when it is on record, sent and over, and each step without a command. */
const momentsIn = ({ lines }: RunResult): readonly string[] => {
  let [steps, commands] = [0, 0];
  const end = Number.parseFloat(lines.findLast((line) => line.includes('anna sees finished')) ?? '');
  // The text from each arrival at a step to the next.
  return lines
    .join('\n')
    .split(/^(?=.* comes to )/m)
    .slice(1)
    .flatMap((text) => {
      steps += 1;
      const sent = (text.match(/ \w+ sends /g) ?? []).map(() => ++commands);
      if (!text.includes(' anna comes to ')) return [];
      // The last checks may pass at once, and a later kill would leave nothing to resume.
      const begin = Number.parseFloat(text);
      if (begin === end) return [];
      if (sent.length === 0) return `seen:step#${steps}${begin + 0.01 < end ? '+0.01s' : ''}`;
      return sent.flatMap((nth) => ['logged', 'sent', 'ran'].map((at) => `${at}:change#${nth}`));
    });
};

type Case = readonly [name: string, head: string, before: string, change: string];

it.each<Case>([
  ['create', 'peers 3 spares 0 new', '', 'create anna'],
  ['upgrade', 'peers 2 spares 0', '0s offline h2', 'upgrade anna'],
  ['upgrade --back', 'peers 2 spares 0', '0s upgrade cleo', 'roll-back anna'],
  ['create --encrypt --range', 'peers 2 spares 0 new', '', 'create-encrypted anna'],
  ['restart', 'peers 2 spares 0', '', 'restart anna h1'],
  ['restart --all', 'peers 3 spares 0', '', 'restart-all anna'],
  ['restart --all with applications', 'peers 2 spares 0', '0s replicas all', 'restart-all anna'],
  ['password with applications', 'peers 2 spares 0', '0s replicas all', 'password anna'],
  ['restart with hooks', 'peers 2 spares 0', '0s hooks all', 'restart anna h1'],
  ['restart --together with hooks', 'peers 2 spares 0', '0s hooks all', 'restart-together anna'],
  ['remove with hooks', 'peers 3 spares 0', '0s hooks all', 'remove anna h2'],
  ['restart --together', 'peers 3 spares 0', '', 'restart-together anna'],
  ['password, for the first time', 'peers 3 spares 0', '', 'password anna'],
  ['password, anew and from a file', 'peers 3 spares 0 encrypted', '', 'password-from-file anna'],
  ['password --off', 'peers 2 spares 0 encrypted', '', 'password-off anna'],
  [
    'the rollback of a password',
    'peers 2 spares 0 encrypted',
    'ran:unit-restart#2+1s restore sender',
    'password anna',
  ],
  ['set, one peer at a time', 'peers 2 spares 0', '', 'set-rolling anna'],
  ['the rollback of its turns', 'peers 3 spares 0', 'seen:stop#3 restore sender', 'set-rolling anna'],
  ['set, all together', 'peers 2 spares 0', '', 'set-together anna'],
  ['set of the MTU', 'peers 2 spares 0', '', 'set-mtu anna'],
  ['the rollback of an MTU', 'peers 2 spares 0', 'ran:unit-restart#2+1s restore sender', 'set-mtu anna'],
  ['heal', 'peers 5 spares 0 apart', '', 'heal anna'],
  ['move', 'peers 3 spares 0 moved', '', 'move anna h3'],
  ['add, with edits on three peers at once', 'peers 4', '', 'add anna h5'],
  ['remove, with edits on three peers at once', 'peers 5 spares 0', '', 'remove anna h2'],
  ['add of three', 'peers 2 spares 3', '', 'add anna h3,h4,h5'],
  ['replace of a living peer', 'peers 2', '', 'replace anna h2,h3'],
  ['replace of a dead peer', 'peers 3', '0s die h3', 'replace anna h3,h4'],
  ['replace at the same address', 'peers 3 spares 0', '0s reinstall h3', 'replace anna h3'],
])(
  '%s ends complete if its console is killed in any step, and another resumes',
  async (_, head, before, change) => {
    const scheduleWith = (...events: string[]) => strictSchedule(head, before, `90s ${change}`, ...events);
    const faultless = await play(parseSchedule(scheduleWith()));
    expect(faultless.violation).toBeNull();
    expect(faultless.lines.some((line) => line.includes('comes to rollback-check'))).toBe(
      before.includes('restore'),
    );
    const moments = momentsIn(faultless);
    expect(moments.length).toBeGreaterThan(4);

    const firstCommand = moments.findIndex((moment) => moment.startsWith('logged:'));
    const failures: string[] = [];
    // A command has three moments, so that every seventh is each of them by turns.
    for (const moment of sampleEvery(7, moments)) {
      // Before the first command there is nothing to resume, and the lock counts as free.
      const sequel = moments.indexOf(moment) < firstCommand ? change.replace('anna', 'ben') : 'resume ben';
      const schedule = scheduleWith(`${moment} crash anna`, `${moment.split('+')[0]}+1s ${sequel}`);
      const { violation, lines } = await play(parseSchedule(schedule));
      const wasTakenOver = lines.some((line) => line.includes('ben sees finished'));
      if (violation || !wasTakenOver) failures.push(`${schedule}\n${violation?.text ?? 'Nobody took over.'}`);
    }
    expect(failures).toEqual([]);
  },
);
