import type { Millis } from '../base/time.ts';
import { type HostConfig, hostPort } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { checked } from './quote.ts';
import { unitName, unitStop } from './unit.ts';
import { AS_UNIT } from './unit-environment.ts';

/** A host name or an address, with or without a port. The weave script doesn't quote its arguments (`peer=$p`), so allow only these. */
const ADDRESS = /^(?:[A-Za-z0-9](?:[A-Za-z0-9._-]{0,252}[A-Za-z0-9])?|\[[0-9A-Fa-f:]{2,45}\])(?::\d{1,5})?$/;

export const isWeaveAddress = (text: string): boolean => ADDRESS.test(text);

export const weaveAddress = (text: string): string => checked(text, ADDRESS, 'an address that weave takes');

/** A peer name has six hex pairs. rmpeer takes nicknames, too, but several peers may have the same. */
const PEER_NAME = /^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/;

export const isPeerName = (text: string): boolean => PEER_NAME.test(text);
export const peerName = (text: string): string => checked(text, PEER_NAME, 'a peer name');

/** The id of a change gets into marks and file names. */
export const runId = (text: string): string => checked(text, /^[A-Za-z0-9][\w-]{0,63}$/, 'the id of a run');

/**
 * The start of each script that calls weave or Docker. It takes the arguments of `toPrepare`, and leaves the others.
 * A control address that the config sets wins over that of the unit.
 */
export const PREPARE = `${AS_UNIT}weave=$1 control=$2 settings_file=$3 unit=$4
as_unit "$unit" "$settings_file"
[ -n "$WEAVE_HTTP_ADDR" ] && [ "$control" = 127.0.0.1:6784 ] || export WEAVE_HTTP_ADDR="$control"
container=\${WEAVE_CONTAINER_NAME:-weave}
shift 4
`;

export const toPrepare = (peer: HostConfig): readonly string[] => [
  peer.weave,
  hostPort(peer.controlAddress),
  peer.environmentFile,
  unitName(peer.unit),
];

/**
 * `override LINE...` changes the unit's [Service] until the script ends. The drop-in is in /run, so a reboot removes it, too.
 * Needs `$unit`.
 */
export const OVERRIDE = `state_of() { systemctl show -p "$1" -- "$unit" 2>/dev/null | sed 's/^[^=]*=//'; }
override() {
  for folder in $(systemctl show -p UnitPath | sed 's/^[^=]*=//'); do
    case $folder in */run/systemd/system) dropin=$folder/$unit.d/zz-weave-console.conf ;; esac
  done
  [ -n "$dropin" ] || return
  trap 'rm -f -- "$dropin"; rmdir -- "\${dropin%/*}" 2>/dev/null; systemctl daemon-reload' EXIT
  (umask 022; mkdir -p -- "\${dropin%/*}" && printf '%s\\n' '[Service]' "$@" >"$dropin") && systemctl daemon-reload
}
dropin=
`;

const weave = (peer: HostConfig, name: string, words: readonly string[], timeout: Millis) =>
  changes(name, `${PREPARE}exec "$weave" "$@" </dev/null`, [...toPrepare(peer), ...words], timeout, {
    says: ['weave', ...words].join(' '),
  });

/** Exit code: systemd would start weave again, so nothing was reset. */
export const wouldRestart = 75;

/**
 * With `Restart=`, systemd would launch weave again while its data is being deleted, so that is turned off meanwhile.
 * A unit that doesn't end with weave is stopped. One that failed stays so, and a clean host would look broken.
 */
const RESET = `exec </dev/null
case $(state_of Restart) in
no | '') ;;
*)
  override Restart=no && [ "$(state_of Restart)" = no ] ||
    { echo "Restart= of $unit could not be turned off: nothing was reset." >&2; exit ${wouldRestart}; } ;;
esac
"$weave" "$@" || exit
for second in 1 2 3 4 5 6 7 8 9 10; do
  [ "$(state_of ActiveState)" = deactivating ] || break
  sleep 1
done
[ "$(state_of ActiveState)" != active ] || systemctl stop -- "$unit"
systemctl reset-failed -- "$unit" 2>/dev/null
exit 0`;

const reset = (peer: HostConfig, name: string, words: readonly string[], guard = ''): Command<'changes'> => ({
  ...weave(peer, name, words, 120_000),
  script: `${PREPARE}${OVERRIDE}${guard}${RESET}`,
});

/** For a unit whose stop leaves weave running. */
export const unitAndWeaveStop = (peer: HostConfig): Command<'changes'> =>
  changes(
    'weave-stop',
    `${PREPARE}exec </dev/null\nsystemctl stop -- "$unit" && exec "$weave" stop`,
    toPrepare(peer),
    180_000,
    { says: `${unitStop(peer).says}; weave stop` },
  );

/**
 * Gives the peer's addresses to the others, stops weave, and removes its containers, volume and bridge. Takes 2 to 6 s, and 46 s
 * more if the weaver hangs. Exit 0 doesn't mean that the others got the addresses: weave ignores these errors.
 */
export const weaveReset = (peer: HostConfig): Command<'changes'> => reset(peer, 'weave-reset', ['reset']);

/** Exit code: weave runs on the host, or docker doesn't answer, so nothing was reset. */
export const weaveRunsThere = 76;

/**
 * `weave reset --force` on a host where weave is stopped: removes its container, data and bridge, and gives no addresses to the
 * others. Without --force, weave refuses. A running weave would still give away its old addresses, so the script checks that first.
 */
export const weaveWipe = (peer: HostConfig): Command<'changes'> =>
  reset(
    peer,
    'weave-wipe',
    ['reset', '--force'],
    `if running=$(docker inspect -f '{{.State.Running}}' --type container "$container" 2>/dev/null); then :
elif docker version >/dev/null 2>&1; then running=absent
else
  echo 'Docker does not answer on this host: nothing was wiped.' >&2
  exit ${weaveRunsThere}
fi
if [ "$running" = true ]; then
  echo 'Weave runs on this host: nothing was wiped.' >&2
  exit ${weaveRunsThere}
fi
`,
  );

/** Exit codes of `weave prime` if it didn't start. From 125 on they are docker's. */
export const primeUnasked: readonly number[] = [7, 70, 125, 126, 127];

/**
 * `weave prime` can block for hours, but nothing may hold the fence for so long. So it runs in the background, and the script waits
 * only 5 s for it. Its output goes to deleted files, so there is nothing to clean up. Its exit code comes from `wait`, not from a
 * file: on a full disk a missing code would look as if it still waited.
 */
const PRIME = `${PREPARE}folder=$(umask 077; mktemp -d) || exit 70
exec 3>"$folder/out" 4<"$folder/out" 5>"$folder/err" 6<"$folder/err"
rm -r "$folder"
( trap '' HUP
exec "$weave" prime >&3 2>&5 3>&- 5>&- ) </dev/null >/dev/null 2>&1 4<&- 6<&- &
client=$!
for second in 1 2 3 4 5; do
  sleep 1
  kill -0 "$client" 2>/dev/null && continue
  wait "$client"
  code=$?
  cat <&4
  cat <&6 >&2
  [ "$code" != 125 ] || docker version >/dev/null 2>&1 || echo 'Docker is stopped on this host. Start it first.' >&2
  exit "$code"
done
echo 'weave prime waits for more peers; it goes on by itself on this host.'
`;

/**
 * Starts the first allocation of addresses. Ends with weave's result, or with 0 after 5 s while it keeps waiting on the host. It can
 * be repeated safely.
 */
export const weavePrime = (peer: HostConfig): Command<'changes'> =>
  changes('weave-prime', PRIME, toPrepare(peer), 60_000, { says: 'weave prime' });

/** Adds the addresses to weave's targets until the next launch. */
export const weaveConnect = (peer: HostConfig, ...addresses: readonly string[]): Command<'changes'> =>
  weave(peer, 'weave-connect', ['connect', ...addresses.map(weaveAddress)], 30_000);

/** Use exactly the strings of `Targets`. Weave ignores any other, with exit 0. */
export const weaveForget = (peer: HostConfig, targets: readonly string[]): Command<'changes'> => {
  if (targets.length === 0) throw new RangeError('weave forget needs a target');
  return weave(peer, 'weave-forget', ['forget', ...targets.map(weaveAddress)], 30_000);
};
