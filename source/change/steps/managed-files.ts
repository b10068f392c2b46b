import { clean } from '../../base/text/clean.ts';
import { redactEnvironmentFile } from '../../host/files/redaction.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import { redactUnit } from '../../host/files/unit-redaction.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { unitTexts } from '../../host/predicted-facts.ts';
import { analyzeStartup, passedVariables } from '../../host/startup/startup.ts';
import { type Check, type CheckContext, check, onlyInPlan } from '../checks/check.ts';
import { lookUpHost, UNKNOWN_HOST } from '../checks/host-lookup.ts';
import { warn } from '../checks/result.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import type { StepPlanner } from './look-ahead.ts';
import { commandOf, resetHostsOf } from './step.ts';

// If a tool such as Ansible or Puppet manages a file that a change edits, the tool's next run undoes the edit. So the
// plan warns of it, and the record of the finished change lists the lines to copy into the tool.

/** The saved state: the tool's name, then one host, then the managed paths on that host. */
const managedState = defineState({ managed: listField('managed') });

/** Returns the planned edits of files that a configuration management tool writes, each with host, path and tool. */
const managedEdits = (planned: StepPlanner, now: CheckContext) => {
  const { steps, context } = planned(now);
  return steps.flatMap((step) => {
    const { on } = step;
    const file = commandOf(step)?.file;
    const { lines = [], managedBy: tool } = file?.diff?.(context) ?? {};
    return on && file?.path && tool && lines.length > 0 ? { on, path: displayPath(file.path), tool } : [];
  });
};

const joinDistinct = (words: readonly string[]): string => [...new Set(words)].join(' and ');

/** Returns the check that warns if the change edits files that a configuration management tool writes. */
export const warnOfManagedFiles = (planned: StepPlanner): Check =>
  onlyInPlan(
    check('managed-files', 'No configuration management writes the files that change', (context) => {
      const edits = managedEdits(planned, context);
      if (edits.length === 0) return null;
      const paths = joinDistinct(edits.map(({ path }) => path));
      const tools = joinDistinct(edits.map(({ tool }) => tool));
      return warn(
        `${paths}: managed by ${tools}, whose next run will undo this change. The record will end with the lines to put there.`,
      );
    }),
  );

/**
 * Returns the state to save for `managedLines`. The record shows the files of only one host as an example: the last
 * host on which a managed file is edited. One that stays is preferred, since a host that leaves loses its peer list.
 */
export const captureManagedFiles = (planned: StepPlanner, context: CheckContext): SavedState => {
  const edits = managedEdits(planned, context);
  const leaving = resetHostsOf(planned(context).steps);
  const host = (edits.findLast(({ on }) => !leaving.includes(on)) ?? edits.at(-1))?.on;
  if (host === undefined) return {};
  const paths = new Set(edits.filter(({ on }) => on === host).map(({ path }) => path));
  const tools = joinDistinct(edits.map(({ tool }) => tool));
  return managedState.write({ managed: [tools, host, ...paths] });
};

/**
 * The lines to copy into a configuration management tool, taken from `host`: for each file its path, then the
 * lines that decide how weave starts. Secrets are redacted.
 */
export type ManagedLines = { readonly tool: string; readonly host: HostAddress; readonly lines: string[] };

/**
 * Returns the `ManagedLines` of the files that the saved state names, or undefined if there are none or their host is
 * unread. With `isListOnly`, an environment file contributes only its peer list.
 */
export const managedLines = (
  context: CheckContext,
  saved: SavedState,
  isListOnly: boolean,
): ManagedLines | undefined => {
  const [tool, host, ...paths] = managedState.read(saved).managed ?? [];
  const facts = lookUpHost(context, host ?? UNKNOWN_HOST).lastFacts;
  if (!tool || !host || !facts) return undefined;
  const relevantLines = (path: string): readonly string[] => {
    const file = analyzeStartup(facts).files.find(({ name }) => name.endsWith(path));
    if (file)
      return redactEnvironmentFile(file.content?.reveal() ?? '', passedVariables(facts))
        .filter(({ sets }) => sets !== null && (!isListOnly || sets === facts.file.variable))
        .map(({ shown }) => shown);
    const text = unitTexts(facts).find(({ name }) => name.endsWith(path))?.text ?? '';
    return redactUnit(text)
      .filter(({ sets }) => /^(?:Exec|Environment|Type)/.test(sets ?? ''))
      .map(({ shown }) => shown);
  };
  return {
    tool,
    host,
    lines: paths.flatMap((path) => [`# ${path}`, ...relevantLines(path)]).map((line) => clean(line, 65_536)),
  };
};
