import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Takes its arguments and its password as sudo does: the first line of standard input, byte by byte, and none of it where
 * no password is wanted. It refuses in German. It keeps what every process could see of it.
 */
const standIn = (folder: string) => `#!/bin/sh
printf '%s\\n' "$*" >>'${folder}/seen'
env >>'${folder}/seen'
[ "$1" != -V ] || { cat '${folder}/version'; exit; }
stdin= quiet=
while :; do
  case $1 in -k) ;; -S) stdin=yes ;; -n) quiet=yes ;; -p) shift; prompt=$1 ;; *) break ;; esac
  shift
done
if [ ! -e '${folder}/free' ]; then
  [ -z "$quiet" ] || { cat '${folder}/refusal' >&2 2>/dev/null || echo 'sudo: a password is required' >&2; exit 1; }
  while :; do
    printf %s "$prompt" >&2
    IFS= read -r given || { echo unanswered >>'${folder}/seen'; echo 'sudo: Fehlversuch bei der Passwort-Eingabe' >&2; exit 1; }
    [ "$given" != "$(cat '${folder}/password')" ] || break
    echo refused >>'${folder}/seen'
  done
fi
exec "$@"
`;

/** Puts this sudo into a folder of programs, beside its file `password`. */
export const sudoWithPassword = (folder: string): void => {
  rmSync(join(folder, 'sudo'), { force: true });
  writeFileSync(join(folder, 'sudo'), standIn(folder), { mode: 0o755 });
};
