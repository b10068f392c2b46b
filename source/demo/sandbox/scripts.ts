import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { quote } from '../../remote/quote.ts';
import { ownerOf, type Release } from '../releases.ts';

/** What the demo can't answer from the arguments alone: it depends on the script itself, or on its input. */
const ownLines = (release: Release): Readonly<Record<string, string>> => ({
  weave: `SCRIPT_VERSION="${release}"
DOCKERHUB_USER=\${DOCKERHUB_USER:-${ownerOf(release)}}
if [ "$1" = setup ]; then
  for i in weave:$SCRIPT_VERSION weaveexec:$SCRIPT_VERSION weavedb:latest; do docker pull "$DOCKERHUB_USER/$i" || exit; done
  exit
fi
`,
  // Asked at every reading.
  systemctl: `[ "$*" != 'show -p UnitPath' ] || { echo "UnitPath=$h/etc/systemd/system $h/run/systemd/system"; exit; }\n`,
  docker: '[ "$1" != load ] || set -- load "$(tail -n 1)"\n',
});

/**
 * Replaces a program of the host. It writes its arguments to a file, tells the demo through a named pipe, waits, and runs the
 * answer: a few lines of shell. Each host has its own path to the programs, so `$0` contains the host name.
 * Hosts are read all the time and starting a program is slow, so the pipes to wait at are used again: `N.busy` reserves `N.wake`.
 */
export const standInScript = (name: string, release: Release): string => `#!/bin/sh
# ${name} on a simulated host.
h=\${0%/bin/*}; h=\${h%/local}; h=\${h%/usr}; h=\${h%/opt}
${ownLines(release)[name] ?? ''}world=$h/.world n=0
set -C
until true >"$world/$n.busy"; do [ -d "$world" ] || exit 127; n=$((n + 1)); done 2>/dev/null
set +C
[ -p "$world/$n.wake" ] || mkfifo "$world/$n.wake" || exit 127
exec 3<>"$world/$n.wake"
printf '%s\\0' ${name} "$@" >"$world/$$.ask"
printf '%s %s %s\\n' "\${h##*/}" "$$" "$n" >"$world/requests"
read -r _ <&3
exec 3>&-
printf '%s free %s\\n' "\${h##*/}" "$n" >"$world/requests"
. "$world/$$.answer"
`;

/** The demo runs without root: `sudo -n COMMAND` just runs the command. */
const sudoScript = `#!/bin/sh
[ "$1" != -n ] || shift
exec "$@"
`;

/** For macOS, which has no flock: \`flock [-n] [-s] [-x] DESCRIPTOR\`. Never waits. */
const flockScript = `#!/usr/bin/env perl
use Fcntl ':flock';
my $mode = grep({ $_ eq '-s' } @ARGV) ? LOCK_SH : LOCK_EX;
open(my $f, '>&=' . $ARGV[-1]) or exit 66;
exit(flock($f, $mode | LOCK_NB) ? 0 : 1);
`;

const folderOf = (name: string, path: string): string | undefined =>
  path.split(delimiter).find((folder) => {
    try {
      accessSync(join(folder, name), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });

/** Programs that don't depend on the simulation. */
export const plainScripts = (path: string): ReadonlyMap<string, string> =>
  new Map([['sudo', sudoScript], ...(folderOf('flock', path) ? [] : [['flock', flockScript] as const])]);

/** If curl gives no answer, the test of a port tries bash and nc. The real ones would connect to the host that was copied. */
export const offlineScripts = (path: string): ReadonlyMap<string, string> => {
  const bash = quote(join(folderOf('bash', path) ?? '/bin', 'bash'));
  return new Map([
    ['nc', '#!/bin/sh\nexit 1\n'],
    ['bash', `#!/bin/sh\ncase $2 in */dev/tcp/*) exit 1 ;; esac\nexec ${bash} "$@"\n`],
  ]);
};
