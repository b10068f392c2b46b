import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { assembleScript } from '../../remote/assemble-script.ts';
import { quote } from '../../remote/quote.ts';
import { imageOwner, type Release } from '../releases.ts';
import flockScript from './flock.pl' with { type: 'text' };
import standIn from './stand-in.sh' with { type: 'text' };
import statScript from './stat.pl' with { type: 'text' };

const STAND_IN = assembleScript(standIn, {});

/** The lines of the real weave script that the console reads. */
const releaseLines = (release: Release): string =>
  `SCRIPT_VERSION="${release}"\nDOCKERHUB_USER=\${DOCKERHUB_USER:-${imageOwner(release)}}\n`;

/**
 * Returns the script that stands in for the program `name` on a simulated host. Only weave's depends on the release.
 */
export const standInScript = (name: string, release: Release): string =>
  `#!/bin/sh\nPROGRAM=${name}\n${name === 'weave' ? releaseLines(release) : ''}${STAND_IN}`;

/** A stand-in for sudo. The demo runs without root, so `sudo -n COMMAND` just runs the command. */
const sudoScript = `#!/bin/sh
[ "$1" != -n ] || shift
exec "$@"
`;

/** A stand-in for systemd-run, which just runs the command: the real one would make a scope on this machine. */
const systemdRunScript = '#!/bin/sh\nwhile case $1 in --*) ;; *) false ;; esac; do shift; done\nexec "$@"\n';

/** Returns the first folder of `path` that has this program. */
const findOnPath = (name: string, path: string): string | undefined =>
  path.split(delimiter).find((folder) => {
    try {
      accessSync(join(folder, name), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });

const hasLinuxStat = (path: string): boolean =>
  spawnSync('stat', ['-c', '%a', '/'], { env: { PATH: path }, stdio: 'ignore' }).status === 0;

/** Returns a bash that sends no packet: UDP is refused at once, and with `isOffline` TCP fails. */
const bashScript = (path: string, { isOffline }: { readonly isOffline: boolean }): string => {
  const cases = ["*/dev/udp/*) echo 'bash: read error: Connection refused' >&2; exit 1 ;;"];
  if (isOffline) cases.push('*/dev/tcp/*) exit 1 ;;');
  const realBash = join(findOnPath('bash', path) ?? '/bin', 'bash');
  return `#!/bin/sh\ncase "$*" in ${cases.join(' ')} esac\nexec ${quote(realBash)} "$@"\n`;
};

/**
 * Returns, by program name, the replacement scripts that need no answer from the simulation: sudo, systemd-run,
 * bash, and flock and stat if the PATH in `path` lacks those of Linux.
 */
export const plainScripts = (path: string): ReadonlyMap<string, string> => {
  const scripts = new Map([
    ['sudo', sudoScript],
    ['systemd-run', systemdRunScript],
    ['bash', bashScript(path, { isOffline: false })],
  ]);
  if (!findOnPath('flock', path)) scripts.set('flock', flockScript);
  if (!hasLinuxStat(path)) scripts.set('stat', statScript);
  return scripts;
};

/**
 * Returns, by program name, replacement scripts for nc and bash that open no network connection. The port test falls
 * back to these two programs if curl gives no answer, and in a rehearsal the real ones would connect to a real host.
 */
export const offlineScripts = (path: string): ReadonlyMap<string, string> =>
  new Map([
    ['nc', '#!/bin/sh\nexit 1\n'],
    ['bash', bashScript(path, { isOffline: true })],
  ]);
