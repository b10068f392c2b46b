import { listUpTo, plural } from '../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../base/text/message.ts';
import { width } from '../base/text/width.ts';
import { fillLines } from '../base/text/wrap-message.ts';
import type { HostAddress } from '../host/inventory.ts';

// The labelled rows of a plan and of the last screen, whose lists are as long as there is room.

/** Returns a text with at most `most` names in each list. With 0, it only counts. */
export type Summary = (most: number) => Message;

export type Row = {
  readonly label: string;
  readonly text: Summary;
  /** What the details of a plan add. */
  readonly explanation?: string;
};

/** A container or unit. */
export type Placed = { readonly name: string; readonly host: HostAddress };

/** Lists up to `most` items, or counts them as `noun` if that is 0. */
export const listOrCount = (
  items: readonly Message[],
  most: number,
  noun: string,
  total = items.length,
): Message => (most === 0 ? plural(total, noun) : listUpTo(items, most, total));

/** Returns the names of these items, each with its host if another host among `all` has that name, too. */
export function distinctNames(items: readonly Placed[], all = items): readonly Message[] {
  const byName = Map.groupBy(all, ({ name }) => name);
  return items.map(({ name, host }) =>
    byName.get(name)?.some((other) => other.host !== host) ? msg`${name} on ${hostRef(host)}` : name,
  );
}

const MOST_ON_SCREEN = 5;

/** Returns the fullest text of a row that fits into this many lines and columns, or else its shortest. */
export function fitRow(
  text: Summary,
  say: (text: Message) => string,
  columns: number,
  lines: number,
): Message {
  for (let most = MOST_ON_SCREEN; most > 0; most -= 1) {
    const wrapped = fillLines({ text: say(text(most)) }, columns);
    if (wrapped.length <= lines && wrapped.every((part) => width(part.text) <= columns)) return text(most);
  }
  return text(0);
}
