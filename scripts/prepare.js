// npm runs this after `npm ci`, before `npm pack`, and for an install from git. Plain JavaScript: nothing may be installed yet.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, rmSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const {
  _PACOTE_NO_PREPARE_: isFromGit,
  npm_config_global_prefix: prefix = '',
  npm_execpath: npmProgram,
  // A user's setting for global installs. npm refuses it in a project, once it comes from the environment.
  npm_config_allow_scripts: _,
  ...env
} = process.env;

const node = (...args) => execFileSync(process.execPath, args, { stdio: ['ignore', 2, 2], env });
const npm = (...args) =>
  node(npmProgram, ...args, '--global=false', '--location=project', '--prefix=.', '--ignore-scripts');

// `npm install -g GIT-URL` hands its -g on to the install in its temporary clone. That one installs none of our packages, and
// puts a link to the clone where the program belongs. The clone is deleted afterwards, and the program with it.
const place = join(prefix, 'lib/node_modules/weave-console');
if (
  isFromGit &&
  existsSync(place) &&
  lstatSync(place).isSymbolicLink() &&
  realpathSync(place) === realpathSync('.')
) {
  unlinkSync(place);
  mkdirSync(place);
}
if (!existsSync('node_modules/esbuild')) npm('ci', '--include=dev');

const scriptsNode = 'node_modules/.bin/node';
rmSync(scriptsNode, { force: true });
npm('rebuild', '--bin-links', '--loglevel=error');

// The bundled Node.js needs glibc and libatomic. Without them, the scripts run on the one that runs npm.
if (spawnSync(scriptsNode, ['--version']).status !== 0) {
  rmSync(scriptsNode, { force: true });
  // Before 22.18, it runs TypeScript only with a flag.
  if (!process.features.typescript && process.allowedNodeEnvironmentFlags.has('--experimental-strip-types')) {
    const flags = '--experimental-strip-types --disable-warning=ExperimentalWarning';
    const script = `#!/bin/sh\nNODE_OPTIONS="${flags} $NODE_OPTIONS" exec "\${npm_node_execpath:?}" "$@"\n`;
    writeFileSync(scriptsNode, script, { mode: 0o755 });
  }
}

node('--import', 'tsx', 'scripts/build.ts');
