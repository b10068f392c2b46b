import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Plugin } from 'esbuild';

/** Pure functions of the product that a night calls again and again with the same texts or facts, by their files. */
const pureFunctions: Readonly<Record<string, readonly string[]>> = {
  'host/read-host-facts.ts': ['readHostFacts'],
  'host/predicted-facts.ts': ['withEnvironmentFile', 'withUnitFile'],
  'host/files/environment-file.ts': ['parseEnvironmentFile'],
  'host/files/environment-paths.ts': ['parseEnvironmentPaths', 'matchesFilePattern'],
  'host/files/host-specific-settings.ts': ['sharedOptions'],
  'host/files/file-diff.ts': ['fileDiff'],
  'host/files/redaction.ts': ['redactUnit', 'redactEnvironmentFile'],
  'host/files/unit-directives.ts': [
    'parseDirectives',
    'effectiveDirectives',
    'splitUnitWords',
    'findWeaveCalls',
  ],
  'host/startup/startup.ts': ['passedVariables', 'launchOption'],
  'host/startup/startup-settings.ts': ['unitSettings', 'findVariableUse', 'inferHostSpecificTest'],
  'host/startup/start-obstacles.ts': [
    'fileObstacle',
    'dockerObstacle',
    'dockerSpecificVariables',
    'withCopiedFiles',
  ],
  'host/startup/next-launch.ts': ['nextRange', 'configuredMtu'],
  'host/address.ts': ['hostPart', 'ipv4Range'],
  'host/release.ts': ['compareNumerically'],
  'weave/launch-arguments.ts': ['splitArguments', 'parseLaunchArguments'],
  'weave/read-report.ts': ['sortReportRows'],
};

/** Readings that differ only in the time are parsed once, as the product's polling does. It reads the clock by itself. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  readHostFacts: "(text, file) => known(text.replace(/^= clock-ms .*/m, '= clock-ms 0'), file)",
};

const withMemory = (file: string, text: string, name: string): string => {
  const declaration = new RegExp(`^(export )?const ${name} =`, 'm');
  if (!declaration.test(text))
    throw new Error(`${file} has no const ${name}. Update test/simulation/speed/pure-functions.ts.`);
  const known = `remember((...args) => ${name}Anew(...args))`;
  const wrapped = ARGUMENTS[name] ? `((known) => ${ARGUMENTS[name]})(${known})` : known;
  return text.replace(declaration, `$1const ${name} = ${wrapped}; const ${name}Anew =`);
};

/** Makes these functions remember their results in the bundle. A night goes exactly as without it. */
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
