// A schedule is a header and a list of events, separated by semicolons or newlines.
//
// A header looks like `seed 7 peers 3 spares 2 encrypted`. The hosts are h1, h2 and so on. Those after the last peer are
// spares, of which there is one by default.
//
// An event is `WHEN VERB [WHO or SERVICE] [HOSTS] [TIME]`, where TIME is how long it lasts. WHEN is a time, or a trigger that may have a
// delay, as in `ran:change#3+11s`:
//
//   12s                   12 s after the start of the run
//   logged:change#2       just before the second command is sent
//   sent:weave-rmpeer#1   when the first command of that name is sent
//   ran:change#3          when the third command has run
//   seen:step#4           when a console comes to the fourth step of the run
//   seen:stop#2           when a console comes to the second step of that name
//   seen:question#2       when a console shows the second question that stops or resets weave, also ahead of its step
//   seen:drain#2          when the hook before-stop begins for the second time
//   seen:calm#1           when an operator who follows the screens has finished for the first time
//
// `change` matches any command except those of the lock and `traffic`. After a trigger, WHO may be `sender` and HOSTS may be
// `receiver`: the console and the host of that command. `heir` is the peer that has gained addresses.
//
// SERVICE is a name. Where a service or a job is first run, its traits follow, as in `kv:majority:check`.

import { type ServiceSpec, serviceTraits } from './services/traits.ts';

export const people = ['anna', 'ben', 'cleo'] as const;

/** The changes that name hosts, and those of all peers. `changes.ts` says what they mean. */
export const hostChanges = [
  'add',
  'remove',
  'remove-dead',
  'replace',
  'move',
  'sync',
  'restart',
  'maintain',
  'reset',
] as const;
export const clusterChanges = [
  'create',
  'create-encrypted',
  'heal',
  'restart-all',
  'patch-day',
  'restart-together',
  'password',
  'password-from-file',
  'password-off',
  'set-rolling',
  'set-together',
  'set-mtu',
  'upgrade',
  'upgrade-from-file',
  'roll-back',
] as const;
export type ChangeVerb = (typeof hostChanges | typeof clusterChanges)[number];

export const lies = ['lie-stale', 'lie-garbage', 'lie-done', 'lie-peers', 'lie-unlocked'] as const;
export type Lie = (typeof lies)[number];

/** The faults that cut the containers of a host off, while its router stays linked. */
export const cutOffs = ['flush', 'drop-rule', 'bridge-down', 'delete-bridge'] as const;

/**
 * What a colleague does to a host without the console.
 *
 * - `hand-add`, `hand-remove`: all steps of weave's guide. `-short` leaves out the optional one, and `-halfway` stops
 *   before all peers have the new PEERS. Further hosts name those that get it, and `h4,h4` none.
 * - `hand-reboot`: a reboot after `hand-remove`, which has left the unit enabled.
 * - `reimage`, `new-machine`: a removed host's address gets a new installation, with the same or a new peer name.
 * - `rotate-log`, `cut-log`, `tear-log`: the audit log loses all lines, all but the last, or the end of the last.
 * - `age-log`: it loses its peer names, which releases up to 0.6.0 didn't write.
 */
const handVerbs = [
  'hand-add',
  'hand-add-short',
  'hand-add-halfway',
  'hand-remove',
  'hand-remove-short',
  'hand-remove-halfway',
  'hand-reboot',
  'reimage',
  'new-machine',
  'rotate-log',
  'cut-log',
  'tear-log',
  'age-log',
] as const;
export type HandVerb = (typeof handVerbs)[number];

/**
 * The verbs by what follows them. `replace anna h2,h4` names the old host first. These need a word:
 *
 * - `restore` switches a change of settings to its rollback, and `give-up` ends an upgrade where it is.
 * - `crash`, `freeze`, `suspend`: a console is killed, it gets SIGSTOP, or its laptop sleeps.
 * - `ponder`: a person presses no key.
 * - `cut`, `mute`: the SSH connections of a console are reset, or fall silent.
 * - `slow`, `stall`: packets to a host take up to 3 s, or commands and writes of the lock record wait there before they start.
 * - `split`, `reboot`, `die`: hosts are cut off from the others, lose power for a while, or lose it for good.
 * - `udp`: a host loses all UDP. As after a `split`, weave reports its links as established for up to a minute.
 * - `come-back`: a dead host is powered on after all, or a config manager starts weave on one that was removed.
 * - `start-weave`: it starts the unit, with the files as they are. No mode draws this: it is timed to one step of a removal.
 * - `kill`, `hang`: weave gets SIGKILL or SIGSTOP.
 * - `reinstall`: a host is installed again, half of the time with its old machine id.
 * - `offline`, `drift`, `write-back`: a host can't pull images, somebody edits its config files, or it gets its first PEERS back.
 * - `allocate`, `containers`: a container gets an address, or four start through the proxy, `weave attach` and the plugin.
 * - `start-container`: one more starts, with a name of its own.
 * - `replicas`, `stop-app`, `break-app`: a host gets an application under a unit, somebody stops that, or it can't start for a while.
 * - `service`, `jobs`: a host gets a replica of a service, or short jobs that start all the time.
 * - `hang-replica`, `crash-replica`, `stop-replica`: a replica runs without serving, exits with 1 at each start, or is stopped by hand.
 * - `hang-start`, `hang-stop`: a replica is restarted, and its unit stays `activating` or `deactivating`, or its container `created`.
 * - `hooks`, `drains`: a host gets all hooks but patch, or a before-stop that takes this long and an after-start.
 * - `patches`, `new-kernel`: a host gets a hook patch that takes this long, or asks for a reboot.
 * - `await-service`: the hook after-start of a host waits until its replicas serve.
 * - `return-moved`, `return-rekeyed`, `never-return`: a host has another address or other host keys after its next reboot, or stays off.
 * - `return-refusing`, `return-booting`: it then refuses the login until somebody mends that, or only while it boots.
 * - `redeploy`, `roll-out`: a colleague recreates a container, or starts one of another name and deletes the old one when that is well.
 * - `lie-stale`, `lie-garbage`, `lie-done`: a host repeats old answers, truncates them, or reports a command that it didn't run.
 * - `lie-peers`, `lie-unlocked`: a host shows a PEERS that lists only itself, or a free lock.
 */
const forms = {
  'WHO HOSTS': hostChanges,
  WHO: [...clusterChanges, 'resume', 'unlock', 'pause', 'give-up', 'restore', 'crash'],
  'WHO TIME': ['watch', 'suspend', 'freeze', 'ponder'],
  'WHO HOSTS TIME': ['cut', 'mute'],
  'SERVICE HOSTS': ['service', 'jobs', 'redeploy', 'roll-out', 'delete-replica'],
  'SERVICE HOSTS TIME': ['hang-replica', 'crash-replica', 'stop-replica', 'hang-start', 'hang-stop'],
  'HOSTS TIME': [
    'split',
    'udp',
    'slow',
    'stall',
    'reboot',
    'kill',
    'hang',
    'break-app',
    'drains',
    'patches',
    'break-patch',
    'return-rekeyed',
    'return-refusing',
    'return-booting',
    'break-ready',
    'break-before-stop',
    'break-after-start',
    ...cutOffs,
    ...lies,
  ],
  HOSTS: [
    'die',
    'come-back',
    'start-weave',
    'drift',
    'write-back',
    'allocate',
    'containers',
    'start-container',
    'replicas',
    'stop-app',
    'hooks',
    'new-kernel',
    'await-service',
    'return-moved',
    'never-return',
    'delete-after-start',
    'offline',
    'reinstall',
    ...handVerbs,
  ],
} as const;

export type Verb = (typeof forms)[keyof typeof forms][number];
export const verbs: readonly Verb[] = Object.values(forms).flat();

export type Event = {
  readonly text: string;
  /** `start`, a command or a step: `sent:weave-rmpeer#1`, `ran:change#3`, `seen:step#2`. */
  readonly trigger: string;
  readonly delay: number;
  readonly verb: Verb;
  /** A person, or the `sender` of the trigger. */
  readonly who: string;
  /** Hosts, `all`, or the `receiver` of the trigger. */
  readonly hosts: readonly string[];
  readonly lasts: number;
  readonly service?: ServiceSpec;
};

/**
 * What is special about a run.
 *
 * - `new`: no host has weave's unit or environment file yet.
 * - `apart`: the smaller half of the peers was seeded apart from the others.
 * - `moved`: the last peer has a new address, which only the config of `cleo` has.
 * - `encrypted`: the peers have a password.
 * - `names`: the hosts have qualified names, and two share the short name `db1`. PEERS and each config may use the names.
 * - `two-networks`: the hosts have a second address, by which alone some or all configs know them.
 * - `literal`: operators only follow the screens, and the invariant `way-out` must hold.
 * - `colleague`: with `literal`, each `seen:calm` is a round in the cluster's life, and `true-advice` must hold.
 * - `services`: operators wait for applications, and the run ends with its change.
 * - `returns`: with `services`, each maintenance has a reboot, and `cause-named` and `no-alarm` must hold.
 * - `stale`: each config lacks some of the peers.
 * - `sluggish`: a reading of a host takes up to 1.5 s, and shows the host at some instant of that time.
 * - `hasty`: operators may answer a question that is asked ahead of its step.
 * - `patient`: operators wait for 90 s before they pause a change that is stuck.
 * - `strict`: they are as patient and skip no step that is stuck, and the invariant `complete` must hold.
 */
const traits = [
  'new',
  'apart',
  'moved',
  'encrypted',
  'names',
  'two-networks',
  'strict',
  'literal',
  'colleague',
  'services',
  'returns',
  'stale',
  'sluggish',
  'hasty',
  'patient',
] as const;

/** How a run begins. `seed` decides what the events don't: names, latencies and the timers of weave. */
export type Setup = {
  readonly seed: number;
  readonly peers: number;
  readonly spares: number;
  readonly traits: readonly (typeof traits)[number][];
};

/** The setup and the events of one run. */
export type Schedule = Setup & { readonly events: readonly Event[] };

const HEAD = new RegExp(
  `^seed (\\d{1,10}) peers ([2-8])(?: spares ([0-3]))?((?: (?:${traits.join('|')}))*)$`,
);
const TIME = String.raw`\d{1,4}(?:\.\d{1,3})?s`;
const WHEN = new RegExp(`^(?:((?:logged|sent|ran|seen):[a-z-]+#\\d+)(?:\\+|$))?(${TIME})?$`);
const millis = (time = '0s'): number => Math.round(Number.parseFloat(time) * 1000);

const parseEvent = (text: string, hostCount: number): Event => {
  const wrong = (why: string) => new RangeError(`"${text}": ${why}`);
  const [when = '', word, ...rest] = text.split(/\s+/);
  const [isTime, trigger = 'start', delay] = WHEN.exec(when) ?? [];
  if (!isTime) throw wrong('an event begins with a time, such as 12s or sent:change#2+5s');
  const verb = verbs.find((one) => one === word);
  const form = Object.entries(forms).find(([, all]) => all.some((one) => one === verb))?.[0];
  if (verb === undefined || form === undefined) throw wrong(`the verbs are ${verbs.join(', ')}`);
  const [sender, receiver] = trigger === 'start' ? ['', ''] : ['|sender', '|receiver'];
  const host = `h(?:${Array.from({ length: hostCount }, (_, at) => at + 1).join('|')})`;
  const pattern = form
    .replace('WHO', `(?<who>${people.join('|')}${sender})`)
    .replace('SERVICE', `(?<service>[a-z]+(?::(?:${serviceTraits.join('|')}))*)`)
    .replace('HOSTS', `(?<hosts>${host}(?:,${host})*|all|heir${receiver})`)
    .replace('TIME', `(?<lasts>${TIME})`);
  const found = new RegExp(`^${pattern}$`).exec(rest.join(' '))?.groups;
  if (!found) throw wrong(`${verb} takes ${form}. There are ${people.join(', ')} and h1 to h${hostCount}`);
  const { who = '', hosts, lasts, service } = found;
  const [name, ...words] = service?.split(':') ?? [];
  return {
    text,
    trigger,
    delay: millis(delay),
    verb,
    who,
    hosts: hosts?.split(',') ?? [],
    lasts: millis(lasts),
    ...(name && { service: { name, traits: serviceTraits.filter((one) => words.includes(one)) } }),
  };
};

/** Throws a RangeError that names the wrong part. */
export const parseSchedule = (text: string): Schedule => {
  const [head = '', ...events] = text.split(/[;\n]/).flatMap((part) => part.trim() || []);
  const [, seed, peers, spares = 1, words = ''] = HEAD.exec(head) ?? [];
  if (!seed) throw new RangeError(`"${head}": a schedule begins like "seed 7 peers 3", with 2 to 8 peers`);
  return {
    seed: Number(seed),
    peers: Number(peers),
    spares: Number(spares),
    traits: traits.filter((one) => words.includes(one)),
    events: events.map((one) => parseEvent(one, Number(peers) + Number(spares))),
  };
};

export const scheduleLines = ({ seed, peers, spares, traits, events }: Schedule): readonly string[] => [
  [`seed ${seed} peers ${peers}`, ...(spares === 1 ? [] : [`spares ${spares}`]), ...traits].join(' '),
  ...events.map(({ text }) => text),
];
