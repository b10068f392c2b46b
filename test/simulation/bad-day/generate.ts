import { seededRandom } from '../../../source/demo/world/random.ts';
import { namingTraits } from '../generate.ts';
import { EVENING, plots } from '../plots.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';

/** Draws a change, and one or two faults that stay, each at some moment of it. On some days the lost hosts come back. */
export const generateBadDay = (seed: number): Schedule => {
  const random = seededRandom(seed ^ 0x0bad0da1);
  const pick = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const peers = pick(3, 4, 5, 5, 5);
  const [target = '', ...others] = random.shuffle(Array.from({ length: peers }, (_, at) => `h${at + 1}`));
  const [other = ''] = others;
  const plot = pick(...plots.map(([, one]) => one))({ peers, target, other, pick, some: () => [] });
  const { verb, hosts = '', commands, spares = 1, traits = '' } = plot;
  // The operator is truthful, and so removes as dead only a peer that is.
  const isForDeadPeer = plot.before?.some((line) => /die|kill|reboot|split/.test(line));
  const before = isForDeadPeer ? [`0s die ${target}`] : (plot.before ?? []);
  const named = hosts === '' ? [target] : hosts.split(',');

  const moment = () =>
    pick(
      `${pick('sent', 'ran')}:${pick(...commands)}#1`,
      `ran:${commands[0]}#1${pick('', '+0.3s', '+2s')}`,
      `${pick('sent', 'ran')}:change#${1 + random.below(8)}`,
      `seen:step#${2 + random.below(14)}`,
    );
  const victim = (when: string) =>
    pick(pick(...named), pick(...others), when.startsWith('seen') ? other : 'receiver');
  const faults: readonly ((when: string) => string)[] = [
    (when) => `${when} die ${victim(when)}`,
    (when) => `${when} die ${victim(when)}`,
    (when) => `${when} die ${pick('heir', victim(when))}`,
    (when) => `${when} reboot ${victim(when)} ${pick(25, 90, 180)}s`,
    (when) => `${when} split ${victim(when)} ${pick(90, 240)}s`,
    (when) => `${when} write-back ${victim(when)}`,
    (when) => `${when} crash anna`,
  ];
  const returns = () =>
    Array.from({ length: peers + spares }, (_, at) => {
      const when = pick('calm#1', 'calm#1', 'calm#1+20s', 'calm#2', `step#${12 + random.below(40)}`);
      return `seen:${when} come-back h${at + 1}`;
    });
  return parseSchedule(
    [
      `seed ${seed} peers ${peers} spares ${spares}${traits && ` ${traits}`}${namingTraits(seed)} literal`,
      ...before,
      `${EVENING}s ${verb} anna ${hosts}`,
      ...Array.from({ length: pick(1, 2, 2) }, () => pick(...faults)(moment())),
      ...(random.below(2) === 0 ? returns() : []),
    ].join(';'),
  );
};
