import { mostCommon } from '../base/majority.ts';
import type { Outcome } from '../remote/command.ts';
import { NOTICE_WORD } from '../remote/lock/files.ts';

/** What any user of a peer may know of a running change. `since` is a time as ISO. */
export type ChangeNotice = { readonly procedure: string; readonly since: string };

const NOTICE_LINE = new RegExp(`^${NOTICE_WORD} ([a-z-]{1,40}) (\\d{4}-[\\d-]{5}T[\\d:]{8}Z)$`, 'm');

/** Parses the output of `readNoticeCommand`. Without a notice nothing is known, since earlier releases write none. */
export function parseNotice(outcome: Outcome): ChangeNotice | undefined {
  const [, procedure, since] = (outcome.kind === 'exited' && NOTICE_LINE.exec(outcome.stdout)) || [];
  return procedure && since ? { procedure, since } : undefined;
}

/** Returns the notice that most of these are, so that one peer can't misname a change. */
export function agreedNotice(notices: readonly ChangeNotice[]): ChangeNotice | undefined {
  const usual = mostCommon(notices.map((notice) => JSON.stringify(notice)));
  return notices.find((notice) => JSON.stringify(notice) === usual);
}
