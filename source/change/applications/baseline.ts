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
import { defineState, listField, numberField, type SavedState } from '../saved-state.ts';

// A host's baseline is what ran there when the change last stopped weave, on that host or another. It is in the lock
// record, so that whoever resumes waits for the same.

const MARKS = [
  'expected',
  'owed', // An earlier stop took it down.
  'back',
  'waived', // A person has decided to go on without it.
  'broken', // It failed before the stop.
] as const;

/** A unit or a container that a change waits for. */
export type Application = { readonly mark: (typeof MARKS)[number] } & (
  | { readonly kind: 'unit'; readonly name: string }
  | (ContainerRef & {
      readonly kind: 'container';
      readonly wasHealthy: boolean;
      readonly wasAttached: boolean;
    })
);

export const isAwaited = ({ mark }: Application): boolean => mark === 'expected' || mark === 'owed';

/** Where weave was stopped: on this host within a `job`, on this host for an `open` time, or `elsewhere`. */
const STOPS = ['job', 'open', 'elsewhere'] as const;

/** Times are by the host's clock, in ms since 1970. */
export type Baseline = {
  readonly stop: (typeof STOPS)[number];
  readonly stoppedAt: number;
  /** When weave was proved to be back. Null until then. */
  readonly backAt: number | null;
  /** Null if the lock record had no room for them. */
  readonly applications: readonly Application[] | null;
};

const baselineState = defineState({
  /** The words `STOP STOPPED-AT BACK-AT`. */
  head: listField('baseline'),
  /** Lines of `MARK UNIT`, or of `MARK ID NAME UNIT TRAITS`. */
  lines: listField('applications'),
});

function formatApplication(application: Application): string {
  if (application.kind === 'unit') return `${application.mark} ${application.name}`;
  const traits = `${application.wasHealthy ? 'h' : '-'}${application.wasAttached ? 'a' : '-'}`;
  return `${application.mark} ${formatContainerRef(application)} ${traits}`;
}

const parseApplications = memoize((lines: readonly string[]) =>
  lines.flatMap((line): readonly Application[] => {
    const [word, id = '', name, unit, traits = 'ha'] = line.split(' ');
    const mark = MARKS.find((candidate) => candidate === word) ?? 'expected';
    if (isUnitName(id)) return [{ kind: 'unit', mark, name: id }];
    return parseContainerRef(id, name, unit).map((container) => ({
      ...container,
      kind: 'container',
      mark,
      wasHealthy: traits.includes('h'),
      wasAttached: traits.includes('a'),
    }));
  }),
);

/** Returns the baseline of a host; null if the change has none there. */
export function savedBaseline(saved: SavedState, id: HostAddress): Baseline | null {
  const { head, lines } = baselineState.read(saved, id);
  if (head === undefined) return null;
  return {
    stop: STOPS.find((stop) => stop === head[0]) ?? 'open',
    stoppedAt: parseInteger(head[1]) ?? 0,
    backAt: parseInteger(head[2]),
    applications: lines ? parseApplications(lines) : null,
  };
}

export const saveBaseline = (
  { stop, stoppedAt, backAt, applications }: Baseline,
  id: HostAddress,
): SavedState =>
  baselineState.write(
    { head: [stop, `${stoppedAt}`, `${backAt ?? '-'}`], lines: applications?.map(formatApplication) },
    id,
  );

/** Returns the units that ran on a host before the stop. */
export const expectedUnits = (saved: SavedState, id: HostAddress): readonly string[] =>
  (savedBaseline(saved, id)?.applications ?? []).flatMap(({ kind, name, mark }) =>
    kind === 'unit' && mark !== 'broken' ? name : [],
  );

/** Returns `first`, and those of `others` that it lacks. */
export function mergeApplications(
  first: readonly Application[],
  others: readonly Application[],
): readonly Application[] {
  const names = new Set(first.map(({ name, kind }) => `${kind} ${name}`));
  return [...first, ...others.filter(({ name, kind }) => !names.has(`${kind} ${name}`))];
}

/**
 * How the containers of a stopped host were attached, as lines of `ID NAME METHOD ADDRESS,...`. A `count` without a
 * `list` means that Docker didn't answer at the stop, or that the list was too long for the lock record.
 */
const attachmentState = defineState({ list: listField('attached'), count: numberField('attached-count') });

const UNKNOWN_COUNT = -1;

export type Attachment = Pick<Container, 'id' | 'name' | 'method' | 'addresses'>;

/** Returns the containers as saved state. Null says that they are not known. */
export const saveAttachments = (containers: readonly Attachment[] | null, id: HostAddress): SavedState =>
  attachmentState.write(
    {
      list: containers?.map((one) => [one.id, one.name, one.method, one.addresses.join()].join(' ')),
      count: containers?.length ?? UNKNOWN_COUNT,
    },
    id,
  );

const parseAttachments = memoize((lines: readonly string[]) => lines.flatMap(parseSavedContainer));

export function savedAttachments(saved: SavedState, id: HostAddress): readonly Attachment[] | undefined {
  const { list } = attachmentState.read(saved, id);
  return list && parseAttachments(list);
}

/** Whether the change has yet to see containers of this host on the weave network again. */
export const expectsContainers = (saved: SavedState, id: HostAddress): boolean =>
  (attachmentState.read(saved, id).count ?? 0) !== 0;
