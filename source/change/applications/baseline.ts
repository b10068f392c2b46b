import { memoize } from '../../base/memoize.ts';
import {
  type ContainerRef,
  formatContainerRef,
  parseContainerRef,
} from '../../host/applications/container-states.ts';
import { isUnitName } from '../../host/applications/units.ts';
import { type Container, parseSavedContainer } from '../../host/containers.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { parseInteger } from '../../host/probe-fields.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';

// A host's baseline is what ran there at the pre-check, or when the change last stopped weave on any host. It is saved
// state, so that whoever resumes waits for the same.

const MARKS = [
  'expected',
  'broken', // It had failed before the stop.
  'owed', // It is not back from an earlier stop.
] as const;

/** Whether an application may end: a `job` may, a `service` may not, and of a `new` one only its ending can tell. */
export type Role = 'service' | 'new' | 'job';

type Listed = { readonly name: string; readonly mark: (typeof MARKS)[number]; readonly role: Role };

export type Attachment = Pick<Container, 'method' | 'addresses'>;

export type ListedContainer = Listed &
  ContainerRef & {
    readonly kind: 'container';
    readonly hasCheck: boolean;
    readonly attachment: Attachment | null;
    readonly aliases: readonly string[];
    /** Set by the comparison, which sees all hosts. It is not saved. */
    readonly isReplica?: true;
    /** The same if the others of its service are as young as it is, so that all may be jobs. */
    readonly hasYoungTwin?: true;
  };

export type Application = (Listed & { readonly kind: 'unit' }) | ListedContainer;

export const isOwed = ({ mark }: Application): boolean => mark === 'owed';

export const isContainer = (application: Application) => application.kind === 'container';

/** Whose turn it is: this host's, whose weave is stopped within a `job` or for an `open` time, or one `elsewhere`. */
const STOPS = ['job', 'open', 'elsewhere'] as const;

/** The `backAt` of the pre-check's baseline, for which any health check is recent enough. */
export const NEVER_STOPPED = 0;

/** Times are by the host's clock, in ms since 1970. */
export type Baseline = {
  readonly stop: (typeof STOPS)[number];
  readonly stoppedAt: number;
  /** When weave was proved to be back. Null until then. */
  readonly backAt: number | null;
  readonly applications: readonly Application[];
  /** Set if Docker didn't answer at the host's stop, or if the list was lost on its way to this console. */
  readonly isPartial: boolean;
};

export const baselineState = defineState({
  /** The words `STOP STOPPED-AT BACK-AT [partial]`. */
  head: listField('baseline'),
  /** Lines of `MARK UNIT ROLE`, or of `MARK ID NAME UNIT TRAITS ROLE METHOD ADDRESS,... ALIAS...`. */
  lines: listField('applications'),
});

const NONE = '-';
/** A container may have hundreds of added names, and any of them tells its replacement. */
const MAX_ALIASES = 3;

const formatAttachment = (attachment: Attachment | null): string =>
  `${attachment?.method ?? NONE} ${attachment?.addresses.join() || NONE}`;

export function formatApplication(application: Application): string {
  const { mark, name, role } = application;
  if (application.kind === 'unit') return `${mark} ${name} ${role}`;
  const { hasCheck, attachment, aliases } = application;
  const traits = `${hasCheck ? 'h' : NONE}${attachment ? 'a' : NONE}`;
  const words = [mark, formatContainerRef(application), traits, role, formatAttachment(attachment)];
  return [...words, ...aliases.slice(0, MAX_ALIASES)].join(' ');
}

const parseRole = (word?: string): Role => (word === 'new' || word === 'job' ? word : 'service');

export function parseApplication(line: string): readonly Application[] {
  const [word, id = '', ...rest] = line.split(' ');
  const mark = MARKS.find((candidate) => candidate === word) ?? 'expected';
  if (isUnitName(id)) return [{ kind: 'unit', mark, name: id, role: parseRole(rest[0]) }];
  const [name, unit, traits = 'ha', role, method = 'proxy', addresses = NONE, ...aliases] = rest;
  const [attachment = null] = [parseSavedContainer(`${id} ${name} ${method} ${addresses}`)].flat();
  return parseContainerRef(id, name, unit).map((container) => ({
    ...container,
    kind: 'container',
    mark,
    role: parseRole(role),
    hasCheck: traits.includes('h'),
    attachment: traits.includes('a') ? attachment : null,
    aliases,
  }));
}

const NO_LINES: readonly string[] = [];

const parseApplications = memoize((lines: readonly string[]) => lines.flatMap(parseApplication));

/** Returns the baseline of a host; null if the change has none there. */
export function savedBaseline(saved: SavedState, id: HostAddress): Baseline | null {
  const { head, lines } = baselineState.read(saved, id);
  if (head === undefined) return null;
  const [word, stoppedAt, backAt, partial] = head;
  return {
    stop: STOPS.find((candidate) => candidate === word) ?? 'open',
    stoppedAt: parseInteger(stoppedAt) ?? 0,
    backAt: parseInteger(backAt),
    applications: parseApplications(lines ?? NO_LINES),
    isPartial: Boolean(partial) || !lines,
  };
}

/** Returns the containers that a stop on their own host has taken off the network, until they are seen back. */
const cutOffContainers = ({ stop, applications }: Baseline): readonly ListedContainer[] =>
  applications.filter(isContainer).filter((one) => one.attachment && (stop !== 'elsewhere' || isOwed(one)));

export function saveBaseline(baseline: Baseline, id: HostAddress): SavedState {
  const { stop, stoppedAt, backAt, applications, isPartial } = baseline;
  return baselineState.write(
    {
      head: [stop, `${stoppedAt}`, `${backAt ?? NONE}`, ...(isPartial ? ['partial'] : [])],
      lines: applications.map(formatApplication),
    },
    id,
  );
}

/** Whether the change has stopped weave on this host, and has yet to see its applications back. */
export const isInTurn = (saved: SavedState, id: HostAddress): boolean =>
  (savedBaseline(saved, id)?.stop ?? 'elsewhere') !== 'elsewhere';

/** Returns the units that ran on a host before the stop. */
export const expectedUnits = (saved: SavedState, id: HostAddress): readonly string[] =>
  (savedBaseline(saved, id)?.applications ?? []).flatMap(({ kind, name, mark }) =>
    kind === 'unit' && mark !== 'broken' ? name : [],
  );

/** Whether the change has yet to see containers of this host on the weave network again. */
export function expectsContainers(saved: SavedState, id: HostAddress): boolean {
  const baseline = savedBaseline(saved, id);
  return baseline !== null && (baseline.isPartial || cutOffContainers(baseline).length > 0);
}

/** Returns `first`, and those of `others` that it lacks. */
export function mergeApplications(
  first: readonly Application[],
  others: readonly Application[],
): readonly Application[] {
  const names = new Set(first.map(({ name, kind }) => `${kind} ${name}`));
  return [...first, ...others.filter(({ name, kind }) => !names.has(`${kind} ${name}`))];
}
