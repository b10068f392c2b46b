import type { Message } from '../../../source/base/text/message.ts';
import { formatLine, render, renderLines } from '../../../source/base/text/render.ts';
import type { ClusterView } from '../../../source/cluster/cluster-view.ts';
import { viewNames } from '../../../source/cluster/describe/names.ts';
import { collectFindings } from '../../../source/findings/index.ts';

/** Messages as a log has them: hosts by address, and each command indented on a line of its own. */
export const plainLines = (...messages: readonly Message[]): readonly string[] =>
  messages.flatMap((message) => renderLines(message).map(formatLine));

/** A message as text, with hosts by address. What is missing stays so. */
export const textOf = <Missing extends null | undefined = never>(
  message: Message | Missing,
): string | Missing => (message === null || message === undefined ? message : render(message));

/** The findings of a view, each with its advice as the lines that `status` prints. */
export const shownFindings = (view: ClusterView) =>
  collectFindings(view).map((one) => ({
    ...one,
    remedy: renderLines(one.remedy, viewNames(view)).map(formatLine),
  }));
