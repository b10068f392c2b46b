import { clean } from '../../base/text/clean.ts';
import { redactEnvironmentFile, redactUnit } from '../../host/files/redaction.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { unitTexts } from '../../host/predicted-facts.ts';
import { analyzeStartup, passedVariables } from '../../host/startup/startup.ts';
import { type Check, type CheckContext, check, onlyInPlan, warn } from '../checks/check.ts';
import { hostIn } from '../checks/host-lookup.ts';
import type { SavedState } from '../saved-state.ts';
import { defineState, listField } from '../saved-state.ts';
import type { Planned } from './look-ahead.ts';

// Files that Ansible, Puppet or the like write. Their next run undoes a change, unless they get it, too.

/** The saved state: the tool's name, then one host, then the managed paths on that host. */
const managedState = defineState({ managed: listField('managed') });

const managedEdits = (planned: Planned, now: CheckContext) => {
  const { steps, context } = planned(now);
  return steps.flatMap(({ on, file, diff }) => {
    const { lines = [], managedBy } = diff?.(context) ?? {};
    return on && file && managedBy && lines.length > 0
      ? { on, path: displayPath(file), tool: managedBy }
      : [];
  });
};

const listed = (words: readonly string[]): string => [...new Set(words)].join(' and ');

export const managedFilesTold = (planned: Planned): Check =>
  onlyInPlan(
    check('managed-files', 'No configuration management writes the files that change', (context) => {
      const edits = managedEdits(planned, context);
      return edits.length === 0
        ? null
        : warn(
            `${listed(edits.map(({ path }) => path))}: managed by ${listed(edits.map(({ tool }) => tool))}, whose next run will undo this change. The record will end with the lines to put there.`,
          );
    }),
  );

/** The tool, a host, and the paths there. */
export const managedNotes = (planned: Planned, context: CheckContext): SavedState => {
  const edits = managedEdits(planned, context);
  const paths = edits.flatMap(({ on, path }) => (on === edits.at(-1)?.on ? path : []));
  return edits.length === 0
    ? {}
    : managedState.write({
        managed: [listed(edits.map(({ tool }) => tool)), edits.at(-1)?.on ?? '', ...new Set(paths)],
      });
};

/** What to put into the tool: for each file its path, then the lines that decide how weave starts. Without secrets. */
export type ManagedLines = { readonly tool: string; readonly host: HostAddress; readonly lines: string[] };

export const managedLines = (
  context: CheckContext,
  notes: SavedState,
  isListOnly: boolean,
): ManagedLines | undefined => {
  const [tool, host, ...paths] = managedState.read(notes).managed ?? [];
  const facts = hostIn(context, host ?? '').lastFacts;
  if (!tool || !host || !facts) return undefined;
  const linesOf = (path: string): readonly string[] => {
    const file = analyzeStartup(facts).files.find(({ name }) => name.endsWith(path));
    if (file)
      return redactEnvironmentFile(file.content?.reveal() ?? '', passedVariables(facts))
        .filter(({ sets }) => sets !== null && (!isListOnly || sets === facts.file.variable))
        .map(({ shown }) => shown);
    const text = unitTexts(facts).find(({ name }) => name.endsWith(path))?.text ?? '';
    return redactUnit(text).flatMap(({ sets, shown }) =>
      /^(?:Exec|Environment|Type)/.test(sets ?? '') ? shown : [],
    );
  };
  return {
    tool,
    host,
    lines: paths.flatMap((path) => [`# ${path}`, ...linesOf(path)]).map((line) => clean(line, 65_536)),
  };
};
