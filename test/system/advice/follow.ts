import { formatLine, renderLines } from '../../../source/base/text/render.ts';
import { typedWords } from '../../../source/cli/change/arguments.ts';
import { renderForView, viewNames } from '../../../source/cluster/describe/names.ts';
import { hostDisplayName } from '../../../source/cluster/describe/peer-status.ts';
import type { Finding } from '../../../source/findings/index.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import { byHand } from './by-hand.ts';
import { openPlan, type Plan, readPlan, runPlan } from './changes.ts';
import { commandsIn, pasteAll } from './shell.ts';
import type { Site } from './site.ts';
import { changeByCommand, changeByKey, printedCommand } from './starts.ts';

/** What a person does on reading some advice. `name` is the same for advice that leads to the same. */
export type Advice = { readonly name: string; readonly follow: () => Promise<void> };

/** Returns a change as it is typed: `restart h5`. */
export const commandOf = (
  { session }: Site,
  { kind, target, newHosts = [], args = {} }: ChangeRequest,
): string =>
  typedWords({ kind, hosts: target === null ? [] : [target, ...newHosts], args })
    .map((word) => hostDisplayName(session.snapshot().view, word))
    .join(' ');

/** Returns the advice to run a change. If its plan is blocked, the person follows the advice there first. */
const toRun = (site: Site, request: ChangeRequest, waiting: readonly string[]): Advice => {
  const name = commandOf(site, request);
  const follow = async () => {
    if (waiting.includes(name))
      throw new Error(`The advice goes in a circle: ${[...waiting, name].join(', ')}.`);
    await unblock(site, request, waiting);
    const plan = await site.complete(openPlan(site, request));
    const instead = typeof plan === 'string' ? printedCommand([plan]) : undefined;
    if (instead !== undefined)
      return toRun(site, changeByCommand(site, instead), [...waiting, name]).follow();
    if (typeof plan === 'string' || plan.blocks.length > 0)
      throw new Error(
        `"${name}" is advised, but refused: ${typeof plan === 'string' ? plan : plan.lines.join('\n')}`,
      );
    await site.complete(runPlan(site, plan));
  };
  return { name, follow };
};

const toPaste = (site: Site, lines: readonly string[], hosts: readonly string[] = ['']): Advice => ({
  name: commandsIn(lines).join('; '),
  follow: async () => {
    for (const on of hosts.length > 0 ? new Set(hosts) : ['']) await site.complete(pasteAll(site, lines, on));
  },
});

/** Returns what a finding tells a person to do: its key, else its commands, else its work by hand. */
export const adviceOfFinding = (site: Site, finding: Finding, waiting: readonly string[] = []): Advice => {
  const { blocked, peers, id } = finding;
  const lines = renderLines(finding.remedy, viewNames(site.session.snapshot().view)).map(formatLine);
  const remedy = lines.join(' ');
  const keyed = changeByKey(site, finding);
  if (keyed !== null) return toRun(site, keyed.request, waiting);
  const command = printedCommand([blocked ?? '', ...lines]);
  if (command !== undefined) return toRun(site, changeByCommand(site, command), waiting);
  const hand = byHand.find(({ says }) => says.test(remedy));
  if (hand === undefined && commandsIn(lines).length > 0)
    return toPaste(site, lines, finding.repair?.map(({ address }) => address) ?? peers.slice(0, 1));
  if (hand === undefined)
    throw new Error(
      `The advice of ${id} has no key, no command and no row in byHand: ${finding.title}. ${remedy} ${blocked ?? ''}`,
    );
  return { name: hand.name, follow: async () => void (await site.complete(hand.work(site, finding))) };
};

/** Returns what the box of a blocked plan tells a person to do: its commands, or else what the finding says that it names. */
export const adviceOfPlan = (site: Site, { lines }: Plan, waiting: readonly string[] = []): Advice => {
  const { view } = site.session.snapshot();
  const says = (text: string) => lines.some((line) => line.includes(text));
  const cause = collectFindings(view).find(({ title }) => says(`finding: ${title}`));
  if (cause) return adviceOfFinding(site, cause, waiting);
  const command = printedCommand(lines)?.replace('HOST', site.configured.at(-1) ?? '');
  if (command !== undefined) return toRun(site, changeByCommand(site, command), waiting);
  if (commandsIn(lines).length > 0) return toPaste(site, lines);
  const repeated = collectFindings(view).find(({ remedy }) => says(renderForView(view, remedy)));
  if (repeated) return adviceOfFinding(site, repeated, waiting);
  throw new Error(`This leads nowhere:\n${lines.join('\n')}`);
};

/** How long a cure may take to show, in ms; and how long weave may wait before it dials a peer again. */
const [SETTLING, BACKOFF] = [120_000, 540_000];

/** Follows advice, and waits until the findings have changed or weave had its time. */
export const followAndWait = async (site: Site, advice: Advice): Promise<void> => {
  const titles = async () =>
    (await site.findings()).flatMap(({ id, title }) => (id === 'traffic-unproved' ? [] : title));
  const isDialling = () => site.session.snapshot().view.missingLinks.length > 0;
  const before = await titles();
  await advice.follow();
  site.followed.push(advice.name);
  for (let waited = 0; waited < (isDialling() ? BACKOFF : SETTLING); waited += 20_000) {
    await site.pass(20_000);
    const now = await titles();
    if (now.length < Math.max(1, before.length) && now.every((title) => before.includes(title))) break;
  }
  await site.testTraffic();
};

/** Follows the advice of a plan for as long as it is blocked, unless it is the wrong change altogether. */
export const unblock = async (
  site: Site,
  request: ChangeRequest,
  waiting: readonly string[] = [],
): Promise<void> => {
  const name = commandOf(site, request);
  const tried: string[] = [];
  const isPeer = () => site.session.snapshot().view.peers.some(({ id }) => id === request.target);
  // The advice about a dead peer may be to remove it, which leaves nothing to do.
  for (const wasPeer = isPeer(); isPeer() === wasPeer; ) {
    const plan = await site.complete(readPlan(site, request));
    if (typeof plan === 'string' || plan.blocks.every(({ isWrongChange }) => isWrongChange)) return;
    const advice = adviceOfPlan(site, plan, [...waiting, name]);
    if (tried.includes(advice.name))
      throw new Error(`"${advice.name}" did not help:\n${plan.lines.join('\n')}`);
    tried.push(advice.name);
    await followAndWait(site, advice);
  }
};
