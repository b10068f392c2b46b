import { clean } from '../../base/text/clean.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { splitFirstWord } from '../../host/probe-fields.ts';
import type { CheckContext } from '../checks/check.ts';
import { applicationsOn } from '../checks/running.ts';
import { decisionState } from '../decisions.ts';
import { defineState, flagField, type SavedState, saveEach, withoutFields } from '../saved-state.ts';
import { crowdsLockRecord } from './additions/saved-additions.ts';
import { addressState } from './addresses.ts';
import { baselineState, NEVER_STOPPED, saveBaseline, savedBaseline } from './baseline.ts';
import { downtimeState } from './downtimes.ts';
import { endedState } from './ended.ts';

// The lock record has room for the applications of a small site only. In a larger one, each host keeps its own part of
// the saved state in a file, from which whoever resumes takes it back.

const listState = defineState({ areOnHosts: flagField('applications-on-hosts') });

const keysOf = (id: HostAddress): readonly string[] =>
  [baselineState, decisionState, downtimeState, endedState, addressState].flatMap((state) => state.keys(id));

const partOf = (saved: SavedState, id: HostAddress): SavedState =>
  Object.fromEntries(keysOf(id).flatMap((key) => (saved[key] ? [[key, saved[key]]] : [])));

/** Whether a resumed change has yet to read this host's list. */
export const isListOnHost = (saved: SavedState, id: HostAddress): boolean =>
  listState.read(saved).areOnHosts === true && baselineState.read(saved, id).lines === undefined;

/** Returns the file that each host should have now: `change ID`, and then `KEY` before its lines of `KEY VALUE`. */
export function formatHostLists(saved: SavedState, ids: readonly HostAddress[], change: string) {
  const isNeeded = ids.some((id) => savedBaseline(saved, id)) && crowdsLockRecord(saved);
  const hosts = isNeeded ? ids.filter((id) => !isListOnHost(saved, id)) : [];
  return new Map(
    hosts.map((id) => {
      const lines = Object.entries(partOf(saved, id)).flatMap(([key, values]) => [
        key,
        ...values.map((value) => `${key} ${value}`),
      ]);
      return [id, [`change ${change}`, ...lines].join('\n')];
    }),
  );
}

/** Returns the state for the lock record once these hosts have their files. The others may have older ones. */
export function withoutHostLists(saved: SavedState, ids: readonly HostAddress[]): SavedState {
  // A host may be rebooting in its turn.
  const turns = saveEach(ids, (id) => {
    const { head } = baselineState.read(saved, id);
    return savedBaseline(saved, id)?.stop === 'elsewhere' ? {} : baselineState.write({ head }, id);
  });
  return {
    ...withoutFields(
      saved,
      saveEach(ids, (id) => partOf(saved, id)),
    ),
    ...turns,
    ...listState.write({ areOnHosts: true }),
  };
}

function parseHostList([first, ...lines]: readonly string[], change: string): SavedState | null {
  if (first !== `change ${change}`) return null;
  const byKey = Map.groupBy(lines.map(splitFirstWord), ([key]) => key);
  return Object.fromEntries(
    [...byKey].map(([key, rows]) => [key, rows.flatMap(([, value]) => clean(value, 1000) || [])]),
  );
}

const EMPTY = { stop: 'elsewhere', stoppedAt: 0, backAt: NEVER_STOPPED, applications: [] } as const;

/** Returns, as saved state, the lists that a resumed change lacked and has read by now. One that is gone is a gap. */
export const adoptHostLists = (context: CheckContext, change: string): SavedState =>
  saveEach([...context.readings.keys()], (id) => {
    const { saved } = context;
    const file = isListOnHost(saved, id) ? applicationsOn(context, id)?.keptLists : undefined;
    if (file === undefined) return {};
    const kept = file.known ? parseHostList(file.value, change) : null;
    const adopted = { ...partOf(kept ?? {}, id), ...partOf(saved, id) };
    return {
      ...adopted,
      ...saveBaseline(savedBaseline(adopted, id) ?? { ...EMPTY, isPartial: kept === null }, id),
    };
  });
