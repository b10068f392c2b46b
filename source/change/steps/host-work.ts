import { groupsBy } from '../../base/majority.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type HostWork, hostWork } from '../../journal/host-work.ts';
import type { CheckContext } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { isRebooted } from '../checks/service/service.ts';
import { defineState, listField, type SavedState, textField } from '../saved-state.ts';

// What a maintenance has done to each host, for its record.

const state = defineState({
  /** Lines of `WORK REBOOT KERNEL-BEFORE KERNEL-AFTER HOST...`. Hosts share a line, since a lock record has little room. */
  lines: listField('host-work'),
  /** The kernel at the stop of the host whose turn it is. */
  kernel: textField('kernel'),
});

const UNKNOWN = '-';

export const savedWork = (saved: SavedState): readonly HostWork[] =>
  (state.read(saved).lines ?? []).flatMap((line) => {
    const [work, reboot, ...words] = line.split(' ');
    const [before, after] = words.slice(0, 2).map((word) => (word === UNKNOWN ? null : word));
    return words
      .slice(2)
      .flatMap((host) => hostWork.safeParse({ host, work, reboot, before, after }).data ?? []);
  });

export const workOn = (saved: SavedState, id: HostAddress): HostWork | undefined =>
  savedWork(saved).find(({ host }) => host === id);

const outcomeOf = ({ work, reboot, before, after }: HostWork): string =>
  [work, reboot, before ?? UNKNOWN, after ?? UNKNOWN].join(' ');

const kernelOf = (context: CheckContext, id: HostAddress): string | null =>
  knownValue(lookUpHost(context, id).facts?.kernel) ?? null;

export const captureKernel = (context: CheckContext, id: HostAddress): SavedState =>
  state.write({ kernel: kernelOf(context, id) });

/** Returns the state with more of what is known about the work on a host. */
export function noteWork({ saved }: CheckContext, id: HostAddress, more: Partial<HostWork>): SavedState {
  const before = state.read(saved).kernel ?? null;
  const known: HostWork = workOn(saved, id) ?? { host: id, work: 'none', reboot: 'no', before, after: null };
  const all = [...savedWork(saved).filter(({ host }) => host !== id), { ...known, ...more }];
  const lines = groupsBy(all, outcomeOf).map((same) =>
    [outcomeOf(same[0]), ...same.map(({ host }) => host)].join(' '),
  );
  return state.write({ lines });
}

/** Completes the entry of a host at the end of its turn. `ids` are those of its stop, and of the step for its work or reboot. */
export function noteEndOfWork(
  context: CheckContext,
  id: HostAddress,
  ids: { readonly stop: string; readonly work: string },
): SavedState {
  const isSkipped = (step: string) => context.skipped?.includes(step) === true;
  if (isSkipped(ids.stop)) return noteWork(context, id, { before: null });
  const { work = 'none', reboot = 'no' } = workOn(context.saved, id) ?? {};
  const isAway = lookUpHost(context, id).facts === null;
  const wasNotRebooted = isAway ? 'unknown' : reboot;
  return noteWork(context, id, {
    work: work === 'hook' || isSkipped(ids.work) ? work : 'by-hand',
    reboot: isRebooted(context, id) ? 'yes' : wasNotRebooted,
    after: kernelOf(context, id),
  });
}

const WORK_TEXTS: Record<HostWork['work'], string> = {
  hook: 'patched by the hook',
  'by-hand': 'worked on by hand',
  failed: 'the hook patch failed',
  none: 'not patched',
};

const REBOOT_TEXTS: Record<HostWork['reboot'], string> = {
  yes: 'rebooted',
  no: 'not rebooted',
  due: 'needs a reboot, and none was seen',
  unknown: 'not seen back',
};

function describeKernel({ before, after }: HostWork): string {
  if (before === null || after === null) return before === null ? '' : `, kernel ${before} before`;
  return before === after ? `, kernel ${before} as before` : `, kernel ${before} to ${after}`;
}

/** Says for a record what was done to each host. Hosts that fared alike share a line. */
export const describeWork = (all: readonly HostWork[]): readonly Message[] =>
  groupsBy(all, outcomeOf).map((same) => {
    const [first] = same;
    const hosts = listHosts(same.map(({ host }) => host));
    return msg`${hosts}: ${WORK_TEXTS[first.work]}, ${REBOOT_TEXTS[first.reboot]}${describeKernel(first)}`;
  });
