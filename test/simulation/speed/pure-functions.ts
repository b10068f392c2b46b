import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Plugin } from 'esbuild';

/** Pure functions of the product that a run calls again and again with the same texts or facts, by their files. */
const pureFunctions: Readonly<Record<string, readonly string[]>> = {
  'change/planning.ts': ['preCheckBlockReason'],
  'host/read-host-facts.ts': ['readHostFacts'],
  'host/predicted-facts.ts': ['withEnvironmentFile', 'withUnitFile'],
  'host/files/environment-file.ts': ['parseEnvironmentFile'],
  'host/files/environment-paths.ts': ['parseEnvironmentPaths', 'matchesFilePattern'],
  'host/files/host-specific-settings.ts': ['sharedOptions'],
  'host/files/file-diff.ts': ['fileDiff'],
  'host/files/redaction.ts': ['redactEnvironmentFile'],
  'host/files/unit-redaction.ts': ['redactUnit'],
  'host/files/unit-directives.ts': [
    'parseDirectives',
    'effectiveDirectives',
    'splitUnitWords',
    'findWeaveCalls',
  ],
  'host/startup/startup.ts': ['passedVariables', 'launchOption'],
  'host/startup/startup-settings.ts': ['unitSettings', 'findVariableUse', 'inferHostSpecificTest'],
  'host/startup/file-obstacles.ts': ['fileObstacle'],
  'host/startup/docker-obstacles.ts': ['dockerObstacle', 'dockerSpecificVariables'],
  'host/startup/copied-files.ts': ['withCopiedFiles'],
  'host/startup/next-launch.ts': ['nextRange', 'configuredMtu'],
  'host/address.ts': ['hostPart', 'ipv4Range'],
  'host/release.ts': ['compareNumerically'],
  'weave/launch-arguments.ts': ['splitArguments', 'parseLaunchArguments'],
  'weave/read-report.ts': ['sortReportRows'],
};

/** What stands for the arguments of a function, where some of them differ only in the time. */
const KEYS: Readonly<Record<string, string>> = {
  // The product's polling does the same, and reads the clock by itself.
  readHostFacts: "(text, file) => [text.replace(/^= clock-ms .*/m, ''), file]",
  // It decides whether a finding offers a key. No invariant reads that, so it runs again only when a host has new answers.
  preCheckBlockReason: `(view, ...rest) => [view.change, ...rest, ...[...view.peers.map(({ host }) => host), ...view.outside]
    .map(({ peer, poll, reading }) => [peer, poll?.report ?? poll?.why?.kind, reading?.facts ?? reading?.kind])]`,
};

const withMemory = (file: string, text: string, name: string): string => {
  const declaration = new RegExp(`^(export )?const ${name} =`, 'm');
  if (!declaration.test(text))
    throw new Error(`${file} has no const ${name}. Update test/simulation/speed/pure-functions.ts.`);
  const wrapped = `remember((...args) => ${name}Anew(...args), ${KEYS[name]})`;
  return text.replace(declaration, `$1const ${name} = ${wrapped}; const ${name}Anew =`);
};

/** Makes these functions remember their results in the bundle. A run goes exactly as without it. */
export const rememberingResults: Plugin = {
  name: 'remember',
  setup: (build) => {
    const source = resolve(import.meta.dirname, '../../../source');
    const head = `import { remember } from ${JSON.stringify(join(import.meta.dirname, 'remember.ts'))};`;
    build.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const names = pureFunctions[path.slice(source.length + 1)];
      const wrap = (text: string, name: string) => withMemory(path, text, name);
      return names && { contents: head + names.reduce(wrap, readFileSync(path, 'utf8')), loader: 'ts' };
    });
  },
};
