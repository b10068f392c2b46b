import { hash } from 'node:crypto';
import { mkdtempSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import { UsageProblem } from '../../source/base/text/usage-problem.ts';
import { run } from './build-steps.ts';

/** SHA-256 of `bin/node`. The lock file doesn't cover the packages that `node` installs. */
const pinned = {
  x64: 'ab9c8eecf9f82d6693cdc3accced17034065c8d96213b0aa76a7e803d20ae1da',
  arm64: '71b004f18a82f3ea8f26109798564a12e5e4c7989a4c35b93851830b5815dd03',
};

export type Architecture = keyof typeof pinned;
export const architectures = Object.keys(pinned) as readonly Architecture[];
const runsHere = (architecture: Architecture): boolean =>
  process.platform === 'linux' && process.arch === architecture;

const version = packageJson.devDependencies.node;

/** Returns the folder of the package that `node` has installed for this machine. */
export const installedNode = (): string =>
  dirname(
    createRequire(import.meta.resolve('node/package.json')).resolve(
      `node-linux-${process.arch}/package.json`,
    ),
  );

/** Downloads a Node.js package from the npm registry, unpacks its binary, and returns the folder of the package. */
const download = (name: string, scratch: string): string => {
  const cwd = mkdtempSync(join(scratch, 'node-'));
  const tarball = run('npm', [
    'pack',
    '--loglevel=error',
    '--prefer-offline',
    '--pack-destination',
    cwd,
    name,
  ]);
  run('tar', ['-xf', tarball, 'package/bin/node'], { cwd });
  return join(cwd, 'package');
};

/** Returns the Node.js binary for an architecture, downloaded if necessary. Throws unless it has the pinned checksum. */
export const readNodeBinary = (architecture: Architecture, scratch: string): Buffer => {
  if (process.versions.node !== version)
    throw new UsageProblem(`The build needs Node.js ${version}; this is ${process.version}. Run: npm ci`);
  const name = `node-linux-${architecture}@${version}`;
  const node = readFileSync(
    join(runsHere(architecture) ? installedNode() : download(name, scratch), 'bin/node'),
  );
  const found = hash('sha256', node);
  if (found !== pinned[architecture])
    throw new Error(
      `bin/node of ${name} has the SHA-256 ${found}, not the pinned one. If you updated Node.js, pin it in scripts/release/node.ts.`,
    );
  return node;
};
