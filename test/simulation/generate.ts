import { seededRandom } from '../../source/demo/world/random.ts';
import { generateWithApplications } from './applications/generate.ts';
import { generateWithHooks } from './hooks/generate.ts';
import { generateWithPatches } from './hooks/patch-day.ts';
import { generateBadMoment } from './moments/generate.ts';
import { EVENING, plots } from './plots.ts';
import { cutOffs, lies, parseSchedule, type Schedule } from './schedule.ts';

/** The share of runs that have these traits. The other runs have neither. */
const NAMING_SHARES = { names: 0.25, 'two-networks': 0.2, 'names two-networks': 0.15 };

/** Draws the traits of `NAMING_SHARES`. It has its own random numbers, so that a seed keeps its events whatever the shares. */
export const namingTraits = (seed: number): string => {
  let rest = seededRandom(seed ^ 0x2545f491).next();
  for (const [traits, share] of Object.entries(NAMING_SHARES)) {
    if (rest < share) return ` ${traits}`;
    rest -= share;
  }
  return '';
};

/** Most faults are tied to a command: at a random time they would nearly always hit a console that only waits. */
export const generate = (seed: number): Schedule => {
  if (seed % 10 === 0) return generateWithApplications(seed);
  if (seed % 10 === 3) return generateBadMoment(seed);
  if (seed % 20 === 17) return generateWithPatches(seed);
  if (seed % 20 === 19) return generateWithHooks(seed);
  const random = seededRandom(seed);
  const pick = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const some = (chance: number, ...lines: string[]) => (random.next() < chance ? lines : []);
  const plotOf = pick(...plots.flatMap(([weight, plot]) => Array<typeof plot>(weight).fill(plot)));
  const peers = pick(3, 3, 3, 3, 3, 3, 4, 4, 4, 5);
  const shuffled = () => random.shuffle(Array.from({ length: peers }, (_, at) => `h${at + 1}`));
  const [target = '', other = ''] = shuffled();
  const peer = () => `h${1 + random.below(peers)}`;
  const time = () => `${pick(0, 1, 3, 7, 9, 12, 20, 40, 90)}s`;
  const soon = () => `${EVENING + pick(0, 0, 0.02, 0.3, 1, 3, 8, 15)}s`;
  const colleague = () => pick('ben', 'cleo');

  const plot = plotOf({ peers, target, other, pick, some });
  const { verb, hosts = '', before = [], commands, spares = 1, traits = '' } = plot;
  const spare = `h${peers + Math.min(1, spares)}`;
  const work = (who: string) => `${verb} ${who} ${hosts}`;
  const otherWork = (who: string) =>
    pick(
      ...[`add ${who} ${spare}`, `sync ${who} ${peer()}`, work(who)].flatMap((line) => [line, line]),
      ...['remove', 'remove-dead', 'restart'].map((verb) => `${verb} ${who} ${peer()}`),
      pick(
        `reset ${who} ${target}`,
        `reset ${who} ${target}`,
        ...['restart-all', 'restart-together', 'password'].map((verb) => `${verb} ${who}`),
      ),
    );

  const atCommand = () =>
    `${pick('sent', 'ran')}:${pick(
      `${pick(...commands)}#1`,
      `${pick(...commands)}#1`,
      `change#${1 + random.below(4)}`,
      `change#${1 + random.below(8)}`,
      pick(`lock-record#${1 + random.below(25)}`, `lock-${pick('lease', 'release')}#${1 + random.below(4)}`),
    )}`;
  const half = () => shuffled().slice(0, peers >> 1);
  const consoleFault = () =>
    pick(
      'crash sender',
      pick('crash sender', 'pause sender'),
      `${pick('suspend', 'freeze')} sender ${time()}`,
      `${pick('cut', 'mute')} sender ${pick('all', half().join())} ${time()}`,
    );
  const hostFault = (host: string) =>
    pick(
      `${pick('reboot', 'kill')} ${host} ${pick(12, 25, 90)}s`,
      `${pick('reboot', 'kill')} ${host} ${pick(12, 25, 90)}s`,
      `${pick('slow', 'stall', 'stall', 'hang')} ${host} ${time()}`,
      `split ${pick(host, half().join())} ${time()}`,
      `${pick(...lies)} ${host} ${time()}`,
      `${pick(...lies)} ${pick(host, target)} 90s`,
    );
  const takeOver = (when: string, who = colleague()) =>
    pick(
      [`${when} resume ${who}`],
      [`${when} resume ben`, `${when} resume cleo`],
      [`${when} unlock ${who}`, `${when} ${work(who)}`],
      [`${when} ${otherWork(who)}`],
    );

  const rollBack = (when: string) => [`${when}+2s give-up sender`, `${when}+2s roll-back sender`];

  /** A command waits on its host for longer than its console lives. */
  const outlived = (when: string) => [`${when} stall receiver 12s`, `${when} crash sender`];

  /** A console is cut off until a colleague has ended its change, and its links come back one by one. */
  const backOneByOne = (when: string) => [
    ...shuffled().map((host, at) => `${when} cut anna ${host} ${25 + 8 * at}s`),
    `${when}+12s ${pick('unlock', 'resume')} ben`,
  ];

  const incidents: readonly ((when: string) => readonly string[])[] = [
    (when) => [`${when} ${pick('cut', 'cut', 'mute')} sender receiver ${pick('0s', time())}`],
    (when) => [`${when} ${hostFault(pick('receiver', peer()))}`],
    () => [`${pick('0s', soon())} ${pick(hostFault(peer()), hostFault(peer()), `allocate ${peer()}`)}`],
    (when) => [`${when} ${consoleFault()}`, ...takeOver(`${when}+${pick(1, 9, 11, 15)}s`)],
    (when) => [`${when} ${hostFault('receiver')}`, `${when} ${consoleFault()}`, ...takeOver(`${when}+11s`)],
    // A host fails before the others hear what it did, and a colleague starts anew.
    () => {
      const when = `ran:${commands[0]}#1`;
      return [
        `${when} ${pick('kill', 'kill', 'reboot', 'split')} receiver 90s`,
        `${when} crash sender`,
        `${when}+11s unlock ben`,
        `${when}+11s ${work('ben')}`,
      ];
    },
    () => [`${soon()} ${otherWork(colleague())}`],
    // A colleague starts as soon as the lock is free, perhaps with an old view.
    () => [...some(0.5, `${soon()} watch ben 15s`), `ran:lock-release#1+0.1s ${otherWork('ben')}`],
    // Each of two consoles reaches only its own side.
    (when) => {
      const [hosts, from, lasts] = [shuffled(), pick(`${EVENING - 1}s`, when), pick('20s', '40s')];
      const [left, right] = [hosts.slice(0, peers >> 1), hosts.slice(peers >> 1)];
      return [
        ...some(0.5, `${from} split ${left} ${lasts}`),
        `${from} ${pick('cut', 'mute')} anna ${left} ${lasts}`,
        `${from} cut ben ${right} ${lasts}`,
        `${from} ${otherWork('ben')}`,
      ];
    },
  ];
  const lines = [
    `seed ${seed} peers ${peers} spares ${spares}${traits && ` ${traits}`}${traits === 'new' ? '' : pick('', '', ' encrypted')} hasty`,
    ...before,
    ...some(0.15, pick(`0s reboot ${other} ${pick(80, 900)}s`, `0s kill ${other} 900s`)),
    `${EVENING}s ${work('anna')}`,
    ...Array.from({ length: pick(1, 1, 2, 2, 3) }, () => pick(...incidents)(atCommand())).flat(),
    ...some(verb === 'remove-dead' ? 0.2 : 0, `300s reset cleo ${target}`),
    ...some(verb.startsWith('upgrade') ? 0.3 : 0, ...rollBack(atCommand())),
    ...some(/^(?:password|set)/.test(verb) ? 0.4 : 0, `${atCommand()}+${pick(0.1, 2, 4)}s restore sender`),
    ...some(0.2, `0s containers ${pick(target, 'all')}`),
    ...some(
      0.25,
      `${pick('0s', soon(), atCommand(), `sent:traffic#${1 + random.below(3 * peers)}`)} ${pick(...cutOffs)} ${peer()} ${pick(9, 90, 200)}s`,
    ),
    ...some(
      0.1,
      `${pick('sent', 'ran')}:traffic#${1 + random.below(3 * peers)} ${pick(consoleFault(), hostFault('receiver'))}`,
    ),
    ...some(0.06, ...outlived(`sent:change#${1 + random.below(4)}`)),
  ];
  const takenAway = some(0.06, ...backOneByOne(`ran:change#${1 + random.below(2)}`));
  const header = `${lines[0]}${takenAway.length > 0 ? ' patient' : ''}${namingTraits(seed)}`;
  return parseSchedule([...lines.with(0, header), ...takenAway].join(';'));
};
