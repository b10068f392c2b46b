import { majorityOf, mostCommon } from '../base/majority.ts';
import type { Outcome } from '../remote/command.ts';
import { NOTICE_WORD } from '../remote/lock/files.ts';

/** What any user of a peer may know of a change: that one is unfinished, or which one runs. `since` is a time as ISO. */
export type ChangeNotice = { readonly procedure: string; readonly since: string } | 'unfinished';

const NOTICE_LINE = new RegExp(`^${NOTICE_WORD} ([a-z-]{1,40}) (\\d{4}-[\\d-]{5}T[\\d:]{8}Z)$`, 'm');

/** Parses the output of `readNoticeCommand`. Without a notice nothing is known, since a reboot deletes it. */
export function parseNotice(outcome: Outcome): ChangeNotice | undefined {
  if (outcome.kind !== 'exited') return undefined;
  if (outcome.stdout.split('\n').includes(`${NOTICE_WORD} unfinished`)) return 'unfinished';
  const [, procedure, since] = NOTICE_LINE.exec(outcome.stdout) ?? [];
  return procedure && since ? { procedure, since } : undefined;
}

/**
 * Returns the notice that most of these are, so that one peer can't misname a change. A peer that has missed the end
 * of a change takes it for unfinished, so that needs a majority of all `peerCount`.
 */
export function agreedNotice(notices: readonly ChangeNotice[], peerCount: number): ChangeNotice | undefined {
  const running = notices.filter((notice) => notice !== 'unfinished');
  const usual = mostCommon(running.map((notice) => JSON.stringify(notice)));
  if (usual === null && notices.length >= majorityOf(peerCount)) return 'unfinished';
  return running.find((notice) => JSON.stringify(notice) === usual);
}
