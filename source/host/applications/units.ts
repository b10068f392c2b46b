import { clean } from '../../base/text/clean.ts';
import { type ProbeFields, parseInteger, splitFirstWord } from '../probe-fields.ts';
import { describeOutputLine } from '../reasons.ts';

/** The properties of `systemctl show` behind each kind of dependency. */
export const DEPENDENCIES = {
  /** The units that a stop of this one stops. */
  stops: ['RequiredBy', 'RequisiteOf', 'BoundBy', 'ConsistsOf', 'PropagatesStopTo'],
  startedBy: ['RequiredBy', 'WantedBy', 'BoundBy', 'UpheldBy', 'TriggeredBy'],
  triggeredBy: ['TriggeredBy'],
  upheldBy: ['UpheldBy'],
  requires: ['Requires', 'BindsTo'],
  wants: ['Wants'],
} as const;

export const STATE_CHANGES = ['InactiveExit', 'ActiveEnter', 'ActiveExit', 'InactiveEnter'].map(
  (change) => `${change}Timestamp`,
);

/** The targets of systemd that every boot reaches. */
export const BOOT_TARGETS = ['multi-user', 'graphical', 'basic', 'sysinit', 'timers', 'sockets', 'paths'].map(
  (name) => `${name}.target`,
);

/** Weave's unit, or one that has to do with it. Times are by the host's clock, in ms since 1970. */
export type RelatedUnit = Readonly<Record<keyof typeof DEPENDENCIES | 'after', readonly string[]>> & {
  readonly name: string;
  readonly load: string;
  readonly active: string;
  readonly sub: string;
  readonly result: string;
  readonly exitCode: number | null;
  readonly isEnabled: boolean;
  readonly isOneshot: boolean;
  readonly remainsAfterExit: boolean;
  readonly hasStopCommand: boolean;
  readonly runsContainers: boolean;
  readonly stopsWhenUnneeded: boolean;
  readonly isTransient: boolean;
  readonly refusesManualStart: boolean;
  /** Whether a start or stop waits in systemd's queue. */
  readonly isQueued: boolean;
  /** The value of `Restart=`, and how often it has applied. */
  readonly restart: string;
  readonly restartCount: number;
  readonly activeAt: number | null;
  readonly inactiveAt: number | null;
  /** When it last began or ended a start or a stop; 0 if that is not known. */
  readonly changedAt: number;
  /** The last line that it logged before it failed, redacted. */
  readonly error: string | null;
};

/** The units of a host by name. */
export type RelatedUnits = ReadonlyMap<string, RelatedUnit>;

/** Whether a word is a name that systemd allows, and so has no blank or wildcard. */
export const isUnitName = (word: string): boolean => /^[\w:.@\\-]{1,245}\.[a-z]{4,9}$/.test(word);

/** Whether a unit runs, or is on its way to. */
export const isUp = ({ active }: RelatedUnit): boolean =>
  !['inactive', 'failed', 'deactivating'].includes(active);

/** Parses a time such as `Fri 2027-01-01 22:00:00 UTC`. */
const parseTimestamp = (text = ''): number | null => {
  const [, day, time] = text.split(' ');
  return Date.parse(`${day}T${time}Z`) || null;
};

function readUnit(line: string, errors: ReadonlyMap<string, string>): RelatedUnit {
  const properties = new Map(line.split(';').map((pair) => splitFirstWord(pair.replace('=', ' '))));
  const word = (name: string) => clean(properties.get(name) ?? '', 40);
  const units = (names: readonly string[]) =>
    names
      .flatMap((name) => properties.get(name)?.replaceAll('"', '').replaceAll('\\\\', '\\').split(' ') ?? [])
      .filter(isUnitName);
  const [name = ''] = units(['Id']);
  return {
    name,
    load: word('LoadState'),
    active: word('ActiveState'),
    sub: word('SubState'),
    result: word('Result') || 'success',
    exitCode: parseInteger(word('ExecMainStatus')),
    isEnabled: word('UnitFileState') === 'enabled',
    isOneshot: word('Type') === 'oneshot',
    remainsAfterExit: word('RemainAfterExit') === 'yes',
    hasStopCommand: word('HasStop') === 'yes',
    runsContainers: word('RunsContainers') === 'yes',
    stopsWhenUnneeded: word('StopWhenUnneeded') === 'yes',
    refusesManualStart: word('RefuseManualStart') === 'yes',
    isTransient: word('Transient') === 'yes',
    isQueued: /^[1-9]/.test(word('Job')),
    restart: word('Restart') || 'no',
    restartCount: parseInteger(word('NRestarts')) ?? 0,
    activeAt: parseTimestamp(properties.get('ActiveEnterTimestamp')),
    inactiveAt: parseTimestamp(properties.get('InactiveEnterTimestamp')),
    changedAt: Math.max(...STATE_CHANGES.map((name) => parseTimestamp(properties.get(name)) ?? 0)),
    error: describeOutputLine(clean(errors.get(name) ?? '', 300)) || null,
    stops: units(DEPENDENCIES.stops),
    startedBy: units(DEPENDENCIES.startedBy),
    triggeredBy: units(DEPENDENCIES.triggeredBy),
    upheldBy: units(DEPENDENCIES.upheldBy),
    requires: units(DEPENDENCIES.requires),
    wants: units(DEPENDENCIES.wants),
    after: units(['After']),
  };
}

/** Parses the units in the probe's output. Weave's own comes first. */
export function readRelatedUnits(fields: ProbeFields): RelatedUnits {
  const errors = new Map(fields.all('unit-error').map(splitFirstWord));
  const units = fields.all('related-unit').map((line) => readUnit(line, errors));
  return new Map(units.filter(({ name }) => name !== '').map((unit) => [unit.name, unit]));
}

/** Returns these units and all that `next` leads to, as far as they were read. */
export function reachableUnits(
  units: RelatedUnits,
  from: readonly string[],
  next: (unit: RelatedUnit) => readonly string[],
): readonly RelatedUnit[] {
  const names = new Set(from);
  const found: RelatedUnit[] = [];
  for (const name of names) {
    const unit = units.get(name);
    if (unit === undefined) continue;
    found.push(unit);
    for (const other of next(unit)) names.add(other);
  }
  return found;
}
