import { seededRandom } from '../../../source/demo/world/random.ts';
import { namingTraits } from '../generate.ts';
import { parseSchedule, type Schedule } from '../schedule.ts';

const HOSTS = ['h1', 'h2', 'h3', 'h4', 'h5'];

const isByHand = (round: readonly string[]): boolean => round.some((text) => text.startsWith('hand-'));

/** Draws the life of one cluster: hosts come and go, by hand and by the console, and their logs suffer in between. */
export function generateLife(seed: number): Schedule {
  const random = seededRandom(seed ^ 0x0c011ea6);
  const pick = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const sometimes = <T>(chance: number, ...items: T[]) => (random.next() < chance ? items : []);
  const peers = pick(3, 3, 4);
  const members = new Set(HOSTS.slice(0, peers));
  const dead = new Set<string>();
  const extent = () => pick('', '-short', '-halfway');

  /** Each function returns rounds, and a round is what happens between two looks at the console. */
  const join = (host: string): string[][] => {
    members.add(host);
    const install = sometimes(dead.delete(host) ? 1 : 0.4, `${pick('reimage', 'new-machine')} ${host}`);
    return [[...install, random.next() < 0.15 ? `add anna ${host}` : `hand-add${extent()} ${host}`]];
  };
  const leave = (host: string): string[][] => {
    members.delete(host);
    const way = pick('by hand', 'by hand', 'remove', 'die', 'die');
    if (way === 'by hand')
      return [[`hand-remove${extent()} ${host}`, ...sometimes(0.5, `hand-reboot ${host}`)]];
    if (way === 'die') dead.add(host);
    return [
      [way === 'die' ? `die ${host}` : `remove anna ${host}`],
      ...sometimes(0.3, [`come-back ${host}`]),
    ];
  };
  const harmLogs = () => {
    const hosts = random.shuffle(HOSTS).slice(0, pick(1, 3, 4, 5));
    return sometimes(0.3, `${pick('rotate', 'rotate', 'cut', 'tear', 'age')}-log ${hosts.toSorted()}`);
  };

  const rounds: string[][] = [];
  let host = pick(...HOSTS);
  for (let left = pick(2, 3, 3, 4, 4, 8); left > 0; left -= 1) {
    // Records mislead most where one address comes and goes.
    if (random.next() < 0.25) host = pick(...HOSTS);
    if (members.size < 3 && members.has(host)) host = pick(...HOSTS.filter((one) => !members.has(one)));
    const [first = [], ...rest] = members.has(host) ? leave(host) : join(host);
    // The colleague may go on to another host before anybody looks.
    const last = rounds.at(-1) ?? [];
    const goesOn = isByHand(last) && isByHand(first) && !`${last}`.includes(host) && random.next() < 0.7;
    if (goesOn) last.push(...first);
    else rounds.push(first, ...rest);
  }
  const events = rounds.flatMap((round, number) =>
    [...(number > 0 ? harmLogs() : []), ...round].map(
      (text, at) => `seen:calm#${number + 1}+${at * 20}s ${text}`,
    ),
  );
  const head = `seed ${seed} peers ${peers} spares ${HOSTS.length - peers}${namingTraits(seed)} literal colleague`;
  return parseSchedule([head, ...events].join(';'));
}
