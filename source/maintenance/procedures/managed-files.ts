import type { PeerId } from '../../cluster/inventory.ts';
import { unitTexts } from '../../cluster/predicted-facts.ts';
import { environmentParts, unitParts } from '../../cluster/redaction.ts';
import { passedVariables, startupOf } from '../../cluster/startup.ts';
import { shownPath } from '../../cluster/unit-directives.ts';
import { clean } from '../../text/clean.ts';
import { type Check, check, type Notes, onlyInPlan, type World, warn } from '../checks/check.ts';
import { hostIn } from '../checks/known-hosts.ts';
import type { Planned } from './look-ahead.ts';

// Files that Ansible, Puppet or the like write. Their next run undoes a change, unless they get it, too.

const managedEdits = (planned: Planned, now: World) => {
  const { steps, world } = planned(now);
  return steps.flatMap(({ on, file, diff }) => {
    const { lines = [], managedBy } = diff?.(world) ?? {};
    return on && file && managedBy && lines.length > 0 ? { on, path: shownPath(file), tool: managedBy } : [];
  });
};

const listed = (words: readonly string[]): string => [...new Set(words)].join(' and ');

export const managedFilesTold = (planned: Planned): Check =>
  onlyInPlan(
    check('managed-files', 'No configuration management writes the files that change', (world) => {
      const edits = managedEdits(planned, world);
      return edits.length === 0
        ? null
        : warn(
            `${listed(edits.map(({ path }) => path))}: managed by ${listed(edits.map(({ tool }) => tool))}, whose next run will undo this change. The record will end with the lines to put there.`,
          );
    }),
  );

/** The tool, a host, and the paths there. */
export const managedNotes = (planned: Planned, world: World): Notes => {
  const edits = managedEdits(planned, world);
  const paths = edits.flatMap(({ on, path }) => (on === edits.at(-1)?.on ? path : []));
  return edits.length === 0
    ? {}
    : { managed: [listed(edits.map(({ tool }) => tool)), edits.at(-1)?.on ?? '', ...new Set(paths)] };
};

/** What to put into the tool: for each file its path, then the lines that decide how weave starts. Without secrets. */
export type ManagedLines = { readonly tool: string; readonly host: PeerId; readonly lines: string[] };

export const managedLines = (world: World, notes: Notes, isListOnly: boolean): ManagedLines | undefined => {
  const [tool, host, ...paths] = notes.managed ?? [];
  const facts = hostIn(world, host ?? '').lastFacts;
  if (!tool || !host || !facts) return undefined;
  const linesOf = (path: string): readonly string[] => {
    const file = startupOf(facts).files.find(({ name }) => name.endsWith(path));
    if (file)
      return environmentParts(file.content?.reveal() ?? '', passedVariables(facts))
        .filter(({ sets }) => sets !== null && (!isListOnly || sets === facts.file.variable))
        .map(({ shown }) => shown);
    const text = unitTexts(facts).find(({ name }) => name.endsWith(path))?.text ?? '';
    return unitParts(text).flatMap(({ sets, shown }) =>
      /^(?:Exec|Environment|Type)/.test(sets ?? '') ? shown : [],
    );
  };
  return {
    tool,
    host,
    lines: paths.flatMap((path) => [`# ${path}`, ...linesOf(path)]).map((line) => clean(line, 65_536)),
  };
};
