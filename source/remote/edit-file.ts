import { bytesOf } from '../base/text/bytes.ts';
import { Secret } from '../base/text/secret.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { checked } from './quote.ts';
import { unitName } from './unit.ts';
import { runId } from './weave.ts';

/** First word of the scripts' output. */
const EDIT_WORD = 'weave-console-edit';

/** Exit codes of the edit scripts. None is 73, which the fence of the lock uses. */
export const editExit = {
  changed: 65,
  noFolder: 66,
  readOnly: 67,
  noSpace: 68,
  noTool: 69,
  unsure: 70,
  stopped: 71,
  cutInput: 72,
} as const;

/** The exit codes after which the file is unchanged. */
export const editUnchanged: readonly number[] = Object.values(editExit).filter(
  (code) => code !== editExit.unsure,
);

/** `digest`: prints the sha256 of its standard input, or nothing if the host has no tool for it. */
const DIGEST = `digest() {
  if command -v sha256sum >/dev/null; then sha256sum; elif command -v openssl >/dev/null; then openssl dgst -sha256 -r; else shasum -a 256; fi 2>/dev/null |
    { read -r d _ && printf '%s' "$d"; }
}
`;

/**
 * Common part of the edit scripts: compare-and-swap of a file, for dash and busybox.
 * - `$file` is replaced only if its sha256 is `$base`, or if `$base` is `missing` and there is no file.
 * - A rename in the folder of the real file replaces it: symlinks stay, and no reader sees half a file.
 * - The new file starts as a copy of the old one, with mode, owner and ACL. So nobody else can read it at any time.
 * - The old file is kept as FILE.weave-console-ID.
 */
const EDIT_COMMON = `umask 077
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
LC_ALL=C
export PATH LC_ALL
nl='
'
refuse() {
  printf '${EDIT_WORD} refused %s\\n' "$2"
  printf '%s\\n' "$3 Nothing was changed." >&2
  exit "$1"
}
${DIGEST}look() {
  real=$(readlink -f -- "$file" 2>/dev/null) || real=
  [ -n "$real" ] || real=$file
  dir=$(dirname -- "$real")
  new=$dir/.\${real##*/}.weave-console-$id
  kept=$real.weave-console-$id
  [ -n "$(digest </dev/null)" ] || refuse ${editExit.noTool} no-tool "This host has no sha256sum, openssl or shasum, without which a file can't be replaced safely."
  [ "$base" != missing ] || [ -z "$mode" ] || (umask 022; mkdir -p -- "$dir") 2>/dev/null
  [ -d "$dir" ] || refuse ${editExit.noFolder} no-folder "The folder $dir is not there."
  unchanged || refuse ${editExit.changed} changed "$file is not what it was when it was looked at: look again."
}
unchanged() {
  if [ "$base" = missing ]; then [ ! -e "$real" ] && [ ! -L "$real" ]; return; fi
  [ -f "$real" ] && [ -r "$real" ] && [ "$(digest <"$real")" = "$base" ]
}
attributes() { stat -c '%a %u %g' -- "$1" 2>/dev/null || ls -ldn -- "$1" | { read -r m _ u g _; printf '%s %s %s' "$m" "$u" "$g"; }; }
begin() {
  [ "$base" = missing ] || [ -w "$real" ] || refuse ${editExit.readOnly} read-only "$real may not be written by this user, or is on a read-only file system."
  trap 'rm -f -- "$new"' EXIT
  trap 'exit ${editExit.stopped}' HUP INT TERM
  rm -f -- "$new" 2>/dev/null
  ( set -C; : >"$new" ) 2>/dev/null || refuse ${editExit.readOnly} read-only "No file can be made in $dir by this user."
  if [ "$base" = missing ]; then chmod "$mode" -- "$new" || refuse ${editExit.readOnly} read-only "The mode of a new file in $dir can't be set."
  else
    cp -a -- "$real" "$new" 2>/dev/null || refuse ${editExit.noSpace} no-space "A copy of $real could not be written to $dir: is the disk full?"
    [ "$(attributes "$real")" = "$(attributes "$new")" ] || refuse ${editExit.readOnly} read-only "Mode and owner of $real could not be kept."
  fi
}
finish() {
  sync -- "$new" 2>/dev/null || sync
  unchanged || refuse ${editExit.changed} changed "$file was changed by somebody else a moment ago: look again."
  want=$(digest <"$new")
  if [ "$want" = "$base" ]; then rm -f -- "$new"; printf '${EDIT_WORD} done\\n'; return; fi
  made=
  if [ "$base" != missing ] && [ ! -e "$kept" ]; then
    ln -- "$real" "$kept" 2>/dev/null || { cp -a -- "$real" "$kept" 2>/dev/null && [ "$(attributes "$real")" = "$(attributes "$kept")" ]; } ||
      { rm -f -- "$kept"; refuse ${editExit.noSpace} no-space "What $real is now could not be kept beside it."; }
    made=$kept
  fi
  trap 'exit ${editExit.unsure}' HUP INT TERM
  mv -f -- "$new" "$real" 2>/dev/null || { [ -z "$made" ] || rm -f -- "$made"; refuse ${editExit.readOnly} read-only "$real could not be replaced."; }
  sync -- "$dir" 2>/dev/null || sync
  if [ "$(digest <"$real")" != "$want" ]; then
    printf '${EDIT_WORD} unsure\\n'
    printf '%s\\n' "$real was replaced, but what was read back is not what was written. What it was is in $kept." >&2
    exit ${editExit.unsure}
  fi
  printf '${EDIT_WORD} done\\n'
}
`;

/** Reads `$base`. It is no argument, because all users of the host can read those and could guess the password in the file by it. */
const READ_BASE = `base=
IFS= read -r base
case $base in missing) ;; '' | *[!0-9a-f]*) refuse ${editExit.cutInput} cut-input "What the file must still be did not arrive." ;; esac
`;

/** Reads the length of the content that follows on standard input. */
const READ_SIZE = `size=
IFS= read -r size
case $size in '' | *[!0-9]*) refuse ${editExit.cutInput} cut-input "The content did not arrive." ;; esac
`;

/** Writes standard input to `$file`. */
const WRITE_INPUT = `look
begin
cat >"$new" 2>/dev/null || refuse ${editExit.noSpace} no-space "The content could not be written to $dir: is the disk full?"
[ "$(wc -c <"$new")" -eq "$size" ] || refuse ${editExit.cutInput} cut-input "The content did not arrive whole."
finish
`;

/** Arguments: file, id, mode of a new file. Standard input: base, the number of bytes on a line, then the content. */
const WRITE_SCRIPT = `file=$1 id=$2 mode=$3
${EDIT_COMMON}${READ_BASE}${READ_SIZE}${WRITE_INPUT}`;

/** Renames the file. Arguments: file, id. Standard input: base. */
const RETIRE_SCRIPT = `file=$1 id=$2 mode=
${EDIT_COMMON}${READ_BASE}exec </dev/null
look
if [ "$base" = missing ]; then printf '${EDIT_WORD} done\\n'; exit 0; fi
[ ! -e "$kept" ] || kept=$kept.retired
mv -- "$real" "$kept" 2>/dev/null || refuse ${editExit.readOnly} read-only "$real could not be moved."
sync -- "$dir" 2>/dev/null || sync
printf '${EDIT_WORD} done\\n'
`;

/** Sets `$file`: where the administrator's units are on this host. */
const ADMINS_UNIT = `for folder in $(systemctl show -p UnitPath </dev/null | sed -n 's/^UnitPath=//p'); do
  case $folder in */etc/systemd/system) file=$folder/$unit; break ;; esac
done
[ -n "$file" ] || refuse ${editExit.noTool} no-folder "systemd does not say where it reads units from."
`;

/**
 * Arguments: unit, id, mode of a new file. Standard input: base, the number of bytes on a line, then the content. Writes only units in the
 * administrator's folder, never those of a package. Then it reloads systemd, which doesn't affect a running weave.
 * If `$base` is `missing` but there is a new unit, the reload lets the next reading find it.
 */
const WRITE_UNIT_SCRIPT = `unit=$1 id=$2 mode=$3 file=
${EDIT_COMMON}${READ_BASE}${READ_SIZE}if [ "$base" = missing ]; then
${ADMINS_UNIT}  [ ! -e "$file" ] || systemctl daemon-reload </dev/null
else
  file=$(systemctl show -p FragmentPath -- "$unit" </dev/null | sed -n 's/^FragmentPath=//p')
  case $file in */etc/systemd/system/"$unit") ;; *) refuse ${editExit.noTool} no-folder "systemd reads $unit from \${file:-nowhere}, which is not the administrator's place for it." ;; esac
fi
${WRITE_INPUT}exec systemctl daemon-reload </dev/null
`;

/** `base`: the sha256 that the file must still have, or `missing`. */
const edit = (name: string, script: string, args: readonly string[], base: string, text?: Secret) => {
  const content = text ? `${bytesOf(text.reveal()).length}\n${text.reveal()}` : '';
  const input = new Secret(`${checked(base, /^(?:[0-9a-f]{64}|missing)$/, 'a sha256')}\n${content}`);
  return changes(name, script, args, 60_000, { input });
};

type WithFile = Pick<HostConfig, 'environmentFile'>;

/** The modes that a new file can get. */
export type FileMode = '600' | '640' | '644';

/** Replaces an environment file. `mode` is for a new file. */
export const writeEnvironmentFile = (
  { environmentFile: path }: WithFile,
  base: string,
  id: string,
  text: Secret,
  mode: FileMode = '600',
): Command<'changes'> => edit('write-environment', WRITE_SCRIPT, [path, runId(id), mode], base, text);

/** Renames the environment file of a removed host, so that weave doesn't start with it. */
export const retireEnvironmentFile = (
  { environmentFile: path }: WithFile,
  base: string,
  id: string,
): Command<'changes'> => edit('retire-environment', RETIRE_SCRIPT, [path, runId(id)], base);

/** Replaces the unit file and reloads systemd. */
export const writeUnit = (
  peer: HostConfig,
  base: string,
  id: string,
  text: Secret,
  mode: FileMode = '644',
): Command<'changes'> =>
  edit('write-unit', WRITE_UNIT_SCRIPT, [unitName(peer.unit), runId(id), mode], base, text);

/** Replaces another file of systemd, such as a drop-in, and reloads systemd. */
export const writeUnitPart = (
  path: string,
  base: string,
  id: string,
  text: Secret,
  mode: FileMode,
): Command<'changes'> =>
  edit(
    'write-unit-part',
    `${WRITE_SCRIPT}exec systemctl daemon-reload </dev/null\n`,
    [path, runId(id), mode],
    base,
    text,
  );
