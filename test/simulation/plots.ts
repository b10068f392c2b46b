import type { ChangeVerb } from './schedule.ts';

/** When the first console opens, in seconds. Weave has noticed by then what broke at 0. */
export const EVENING = 70;

/** The change that a run is about, and what leads up to it. */
type Plot = {
  readonly verb: ChangeVerb;
  readonly hosts?: string;
  readonly before?: readonly string[];
  /** The commands at which faults are most likely. The first is the one that can't be undone, if there is one. */
  readonly commands: readonly string[];
  readonly spares?: number;
  readonly traits?: string;
};

/** The size of the cluster, two of its peers, and the dice. */
type Cast = {
  readonly peers: number;
  readonly target: string;
  readonly other: string;
  readonly pick: <T>(...items: readonly T[]) => T;
  readonly some: (chance: number, ...lines: string[]) => readonly string[];
};

const spare = ({ peers }: Cast, nth = 1): string => `h${peers + nth}`;

/** The ways in which a peer seems dead. */
const death = ({ target, pick }: Cast): readonly string[] =>
  pick(
    [`0s die ${target}`],
    [`0s die ${target}`],
    [`0s kill ${target} 900s`],
    [`0s reboot ${target} ${EVENING + pick(0, 2, 5, 9, 14, 20, 29)}s`],
    [`0s split ${target} 120s`, `0s cut anna ${target} 120s`],
  );

const withoutRegistry = ({ target, other, pick, some }: Cast) =>
  some(0.4, `0s offline ${pick(target, `${target},${other}`)}`);

const JOIN = ['unit-enable-now', 'write-environment'];
const TOGETHER = ['unit-restart', 'write-environment'];
const TURN = ['unit-stop', 'script-swap', 'unit-start'];

/** Each plot, with how often it is chosen. */
export const plots: readonly (readonly [weight: number, plot: (cast: Cast) => Plot])[] = [
  [5, (cast) => ({ verb: 'add', hosts: spare(cast), commands: JOIN })],
  [2, (cast) => ({ verb: 'add', hosts: `${spare(cast)},${spare(cast, 2)}`, spares: 2, commands: JOIN })],
  [4, ({ target }) => ({ verb: 'remove', hosts: target, commands: ['weave-reset', 'write-environment'] })],
  [
    7,
    (cast) => ({ verb: 'remove-dead', hosts: cast.target, before: death(cast), commands: ['weave-rmpeer'] }),
  ],
  [
    2,
    (cast) => ({
      verb: 'replace',
      hosts: `${cast.target},${spare(cast)}`,
      commands: ['weave-reset', ...JOIN],
    }),
  ],
  [
    2,
    (cast) => ({
      verb: 'replace',
      hosts: `${cast.target},${spare(cast)}`,
      before: death(cast),
      commands: ['weave-rmpeer', ...JOIN],
    }),
  ],
  [
    2,
    ({ target }) => ({
      verb: 'replace',
      hosts: target,
      before: [`0s reinstall ${target}`],
      commands: ['weave-rmpeer', ...JOIN],
    }),
  ],
  [
    6,
    ({ target }) => ({
      verb: 'sync',
      hosts: target,
      before: [`0s drift ${target}`],
      commands: ['write-environment', 'write-unit'],
    }),
  ],
  [
    4,
    ({ target, some }) => ({
      verb: 'restart',
      hosts: target,
      before: some(0.2, `0s kill ${target} 900s`),
      commands: ['unit-stop', 'unit-start'],
    }),
  ],
  [1, ({ target }) => ({ verb: 'maintain', hosts: target, commands: ['unit-stop', 'unit-start'] })],
  [1, () => ({ verb: 'restart-all', commands: ['unit-stop', 'unit-start'] })],
  [2, () => ({ verb: 'restart-together', commands: ['unit-restart'] })],
  [4, ({ pick }) => ({ verb: pick('password', 'password-from-file'), commands: TOGETHER })],
  [1, () => ({ verb: 'password-off', traits: 'encrypted', commands: TOGETHER })],
  [1, () => ({ verb: 'set-rolling', commands: ['unit-stop', 'unit-start', 'write-environment'] })],
  [1, () => ({ verb: 'set-together', commands: TOGETHER })],
  [2, () => ({ verb: 'set-mtu', commands: [...TOGETHER, 'bridge-mtu'] })],
  [
    3,
    ({ pick }) => ({
      verb: pick('create', 'create-encrypted'),
      spares: 0,
      traits: 'new',
      commands: ['weave-prime', ...JOIN],
    }),
  ],
  [3, () => ({ verb: 'heal', traits: 'apart', commands: ['weave-wipe', 'unit-stop', 'unit-enable-now'] })],
  [
    2,
    ({ peers }) => ({
      verb: 'move',
      hosts: `h${peers}`,
      traits: 'moved',
      commands: ['write-environment', 'weave-forget'],
    }),
  ],
  [
    1,
    (cast) => ({
      verb: 'upgrade',
      before: withoutRegistry(cast),
      commands: [...TURN, 'images-pull', 'images-load'],
    }),
  ],
  [
    1,
    (cast) => ({
      verb: 'upgrade-from-file',
      before: withoutRegistry(cast),
      commands: [...TURN, 'script-place'],
    }),
  ],
  [
    1,
    ({ pick }) => ({
      verb: 'roll-back',
      before: ['0s upgrade cleo', `seen:stop#${pick(2, 3)} pause cleo`],
      commands: TURN,
    }),
  ],
];
