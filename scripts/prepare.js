// npm runs this after `npm ci`, before `npm pack`, and for an install from git. Plain JavaScript: nothing may be installed yet.
import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const node = (...args) => execFileSync(process.execPath, args, { stdio: ['ignore', 2, 2] });
const {
  _PACOTE_NO_PREPARE_: isFromGit,
  npm_config_global_prefix: prefix = '',
  npm_execpath: npm,
} = process.env;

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
if (!existsSync('node_modules/esbuild'))
  node(npm, 'ci', '--global=false', '--location=project', '--prefix=.', '--include=dev', '--ignore-scripts');

node('--import', 'tsx', 'scripts/build.ts');
