import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import { procedures } from '../../../source/change/procedures/index.ts';
import { syncConfig } from '../../../source/change/procedures/sync.ts';
import { hostWords, parseChange } from '../../../source/cli/change/arguments.ts';
import { resolveHosts } from '../../../source/cli/find/find-host.ts';
import { parseArgv } from '../../../source/cli/program.ts';
import type { Finding } from '../../../source/findings/index.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import type { Dialog } from '../../../source/ui/dialogs.ts';
import { draw } from '../../../source/ui/draw.ts';
import { findBindings, findFixKey } from '../../../source/ui/keys/index.ts';
import type { Ui } from '../../../source/ui/keys/key-binding.ts';
import { menuItems } from '../../../source/ui/screens/menu.ts';
import type { Update } from '../../../source/ui/ui-state.ts';
import { screenContextFor } from '../../support/screens/scenes.ts';
import type { Site } from './site.ts';

// The two ways in which advice starts a change: by a key, and by a printed command.

/** Presses a key on a screen, and returns the change whose plan that opens. It takes the first entry of a menu, and Enter at a question. */
const press = (
  { session }: Pick<Site, 'session'>,
  key: string,
  screen: 'findings' | 'config',
  target: string | null,
): ChangeRequest => {
  let context = screenContextFor({ model: session.snapshot(), at: { screen } }, 120, 40);
  const asked: ChangeRequest[] = [];
  const cursor = () => target ?? draw(context).cursor;
  const ui = {
    session,
    maintenance: { plan: async (request: ChangeRequest) => (asked.push(request) ? '' : null) },
    context: () => context,
    state: () => context.state,
    drawing: () => ({ ...draw(context), cursor: cursor() }),
    update: (next: Update) => {
      context = { ...context, state: next(context.state, draw(context)) };
    },
    say: () => {},
    ask: ({ onAnswer }: Dialog) => onAnswer(''),
  } as unknown as Ui;
  // The key of a sync first opens the config screen, and there the menu of hosts.
  for (let times = 0; times < 3 && asked.length === 0; times += 1) {
    const { screen: on } = context.state.at;
    (menuItems(on, context, null)?.[0] ?? findBindings([key], { context, on, target: cursor() })[0])?.run(ui);
  }
  if (asked[0] === undefined) throw new Error(`The key ${key} opens no plan on the screen "${screen}".`);
  return asked[0];
};

/** Returns the key that the list of findings offers for this one, and the change that it starts; null if it offers none. */
export const changeByKey = (site: Site, finding: Finding) => {
  const offered = findFixKey(screenContextFor({ model: site.session.snapshot() }, 120, 40), finding);
  return offered && { key: offered.key, request: press(site, offered.key, 'findings', offered.target) };
};

/** Returns the change that a printed command starts, without its `weave-console`. Throws if the program would refuse the line. */
export const changeByCommand = (site: Pick<Site, 'session'>, command: string): ChangeRequest => {
  const { inventory, view } = site.session.snapshot();
  const { input } = parseArgv(command.split(' '), '0.0.0');
  const { verb, hosts } = input as { readonly verb?: ChangeKind; readonly hosts: readonly string[] };
  if (verb === undefined) throw new Error(`"weave-console ${command}" is no change.`);
  const typed = parseChange(verb, hosts, input);
  const { kind, args } = typed;
  if (kind === syncConfig.kind && hosts.length === 0)
    return press(site, procedures[kind].key?.name ?? '', 'config', null);
  return { kind, ...resolveHosts(kind, hostWords(typed, inventory), inventory, view), reason: '', args };
};

/** Returns the first command of this program in these lines that starts a change, without its `weave-console`. */
export const printedCommand = (lines: readonly string[]): string | undefined =>
  /weave-console (?!traffic|history|status)(.+?)(?:[.,;](?: |$)| {2}| Or |$)/m.exec(lines.join('\n'))?.[1];
