import { draw } from '../../../source/ui/draw.ts';
import type { ScreenContext } from '../../../source/ui/screen-context.ts';
import { pageBy } from '../../../source/ui/ui-state.ts';
import { screens } from './samples.ts';
import { plain, render, type Shown, screenContextFor } from './scenes.ts';

/** The screens on which a key decides something. */
export const questions = ['plan', 'group', 'typed', 'warning', 'typed-field', 'host-key'] as const;

const hostKey = (): Shown => ({
  ...(screens.dashboard?.() as Shown),
  at: {
    screen: 'dialog',
    text: '',
    dialog: {
      about: [
        'Trust the host key of h1?',
        'Its key: ssh-ed25519 SHA256:Zm9vYmFyZm9vYmFyZm9vYmFyZm9vYmFyZm9vYmFyZm9',
      ],
      prompt: 'trust it, as ssh would',
      yes: true,
      decides: true,
      login: { kind: 'host-key' } as never,
      onAnswer: () => {},
    },
  },
});

/** Leaves out what the layout adds: blanks, the frame, and the backslash that continues a command. */
const letters = (text: string): string => text.replaceAll(/\\\s*$|[\s┃]/g, '');

/** The texts that a person must have seen. They come from the model, not from the screen's code. */
const mustBeSeen = ({ state: { at }, panel }: ScreenContext, seen: string): readonly string[] =>
  at.screen === 'dialog'
    ? [...at.dialog.about, at.dialog.prompt]
    : [
        // A long PEERS is shown as the entries that come and go, and a line may have its short form.
        ...(panel?.lines ?? [])
          .map(({ text, short = text }) => (seen.includes(letters(text)) ? text : short))
          .map((text) => (/^[-+] *PEERS=/.test(text) ? text.replace(/^-.*|.* |"/g, '') : text)),
        // These two change no host, and leave the pane if that spares the scrolling.
        ...(panel?.actions ?? []).flatMap(({ action, does }) =>
          ['ticket', 'cancel'].includes(action) ? [] : does,
        ),
      ];

/** Joins two pages of which the second may begin with the last lines of the first. */
const joinPages = (before: readonly string[], page: readonly string[]): readonly string[] => {
  const overlap = page.findLastIndex(
    (_, at) => before.slice(-at - 1).join() === page.slice(0, at + 1).join(),
  );
  return [...before, ...page.slice(overlap + 1)];
};

/**
 * Pages through a question as Ink lays it out, until a key would count. Returns the texts that were never on the screen
 * by then, and how many pages it took: Infinity if no key counts at this size.
 */
export const questionReader = (name: (typeof questions)[number]) => {
  const shown = name === 'host-key' ? hostKey() : (screens[name]?.() as Shown);
  return (columns: number, rows: number, notice?: string) => {
    let context = screenContextFor({ ...shown, notice }, columns, rows);
    let seen: readonly string[] = [];
    for (let pages = 1; ; pages++) {
      const drawing = draw(context);
      const body = render(context)
        .map(plain)
        .slice(1, notice ? -2 : -1);
      const inFrame = body.filter((text) => text.startsWith(' ┃')).map((text) => text.split('┃')[1] ?? '');
      seen = joinPages(seen, (inFrame.length > 0 ? inFrame : body).map(letters));
      if (!drawing.cut)
        return {
          pages,
          unseen: mustBeSeen(context, seen.join('')).filter((text) => !seen.join('').includes(letters(text))),
        };
      const state = pageBy(1)(context.state, drawing);
      if (state.at.scroll === (context.state.at.scroll ?? 0))
        return { pages: Number.POSITIVE_INFINITY, unseen: [] };
      context = { ...context, state };
    }
  };
};
