import { matchesFilePattern, parseEnvironmentPaths } from '../files/environment-paths.ts';
import { type Directive, effectiveDirectives, parseDirectives } from '../files/unit-directives.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { DEFAULT_VARIABLE, type Startup } from './startup-model.ts';

// Works out which directives and environment files of weave's systemd unit are in effect on a host. The facts come from
// the probe, or from a snapshot: its saved output. "Weave's guide" is its documentation on systemd.

/** Returns all environment files that the probe looked for on a host, including missing and unreadable ones. */
export const environmentFiles = ({ file, setup }: HostFacts): readonly FileState[] => [
  file,
  ...(setup?.otherFiles ?? []),
];

/**
 * Returns the unit of weave's guide.
 * A host without a unit will get it, and hosts in a snapshot without `setup` are taken to have it.
 */
const guideDirectives = ({ variable }: FileState): readonly Directive[] => {
  const lines = [
    '[Service]',
    `ExecStartPre=weave launch --no-restart $${variable || DEFAULT_VARIABLE}`,
    'ExecStart=docker attach weave',
    'ExecStop=weave stop',
    '[Install]',
    'WantedBy=multi-user.target',
  ];
  return parseDirectives(lines.join('\n'), 'the unit');
};

/**
 * Returns the directives in effect, and the environment files that they name.
 * If the unit is not known, that of weave's guide is assumed.
 */
export const resolveUnit = (facts: HostFacts): Pick<Startup, 'directives' | 'files'> => {
  const { setup, file, unitFile, hostname } = facts;
  // If a snapshot lacks `setup`, the text of the unit file is parsed instead.
  const unitText = setup ? undefined : unitFile.content?.reveal();
  let directives = setup?.directives ?? null;
  if (unitText !== undefined) directives = parseDirectives(unitText, unitFile.path);
  if (directives === null) return { directives: guideDirectives(file), files: [file] };
  const patterns = setup?.patterns ?? parseEnvironmentPaths(unitText ?? '', 'weave.service', hostname);
  const all = environmentFiles(facts);
  return {
    directives: effectiveDirectives(directives),
    files: patterns.flatMap(({ path }) => all.filter(({ name }) => matchesFilePattern(path, name))),
  };
};
