import type { Secret } from '../base/text/secret.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { ScriptPlace } from '../host/upgrade-facts.ts';
import { BYTES_FOLLOW, type Command, changes, type Feed, reads } from './command.ts';
import { PREPARE, toPrepare } from './weave.ts';

/** Exit code: it failed, and the host is as it was. */
export const leftAsItWas = 78;

const IMAGE_SECONDS = 1_800;

const pathAt = ({ weave }: HostConfig, place: ScriptPlace): string =>
  place === 'installed' ? weave : `${weave}.${place}`;

/** A copy whose sender has vanished must end some time, because it keeps others from taking over the lock. */
const HELPERS = `refuse() { echo "$1" >&2; exit ${leftAsItWas}; }
is_wanted() { sum=$({ sha256sum || openssl dgst -sha256 -r; } 2>/dev/null <"$1"); [ "\${sum%% *}" = "$sha256" ]; }
limit=
! command -v timeout >/dev/null || limit='timeout ${IMAGE_SECONDS}'
`;

const CURL = 'curl -q -fsSL --proto =https --connect-timeout 10 -m 60 --max-filesize 1000000';

const sending = (name: string, script: string, args: readonly string[], timeout = 90_000): Command<'reads'> =>
  reads(name, script, args, timeout, { privileged: 'if-possible' });

/** Stores nothing: it is for the checksum in the plan. */
export const previewDownload = (address: string): Command<'reads'> =>
  sending('script-preview', `echo ${BYTES_FOLLOW} 0; exec ${CURL} "$1"`, [address]);

export const sendScript = (peer: HostConfig, place: ScriptPlace): Command<'reads'> =>
  sending('script-send', `echo ${BYTES_FOLLOW} $(wc -c <"$1"); exec cat -- "$1"`, [pathAt(peer, place)]);

/** Images share layers, so only a first pass tells the size. */
export const sendImages = (peer: HostConfig, images: readonly string[]): Command<'reads'> =>
  sending(
    'images-send',
    `${PREPARE}echo ${BYTES_FOLLOW} $(docker save "$@" 2>/dev/null | wc -c); exec docker save "$@"`,
    [...toPrepare(peer), ...images],
    IMAGE_SECONDS * 1000,
  );

const PLACE = `file=$1 sha256=$2 address=$3
${HELPERS}draft=$file.draft
trap 'rm -f -- "$draft"' EXIT
rm -f -- "$draft"
set -C
if [ -n "$address" ]; then said=$({ ${CURL} "$address" >"$draft"; } 2>&1) || refuse "The download failed: $said"
else said=$({ $limit cat >"$draft"; } 2>&1) || refuse "$file can't be written: \${said##*: }"; fi
is_wanted "$draft" || refuse 'The script arrived with another checksum than in the plan, and was not kept.'
sh -n "$draft" 2>/dev/null || refuse 'The script has a syntax error, and was not kept. It may be cut off.'
chmod 755 "$draft" && mv -f -- "$draft" "$file" || exit ${leftAsItWas}
sync "$file" 2>/dev/null || :`;

/** Writes `weave.new`: whole and with this checksum, or not at all. */
export const placeScript = (
  peer: HostConfig,
  digest: string,
  { address = '', ...bytes }: { readonly address?: string; readonly input?: Secret; readonly feed?: Feed },
): Command<'changes'> =>
  changes('script-place', PLACE, [pathAt(peer, 'new'), digest, address], 90_000, {
    says: `${address === '' ? 'cat' : `curl ${address}`} >weave.new`,
    ...bytes,
  });

const PULL = `${PREPARE}${HELPERS}for image; do $limit docker pull "$image" </dev/null || exit ${leftAsItWas}; done`;

/** Pulls images by Docker itself, because `weave setup` would also install the CNI plugin of its release. */
export const pullImages = (peer: HostConfig, images: readonly string[]): Command<'changes'> =>
  changes('images-pull', PULL, [...toPrepare(peer), ...images], IMAGE_SECONDS * 1000, {
    says: images.map((image) => `docker pull ${image}`).join('; '),
    showsOutput: true,
  });

/** Docker takes no image from an archive that is cut off. */
export const loadImages = (peer: HostConfig, feed: Feed): Command<'changes'> =>
  changes(
    'images-load',
    `${PREPARE}${HELPERS}$limit docker load -q || exit ${leftAsItWas}`,
    toPrepare(peer),
    IMAGE_SECONDS * 1000,
    {
      says: `ssh ${feed.from} docker save | docker load`,
      feed,
    },
  );

/**
 * By a link and a rename: that needs no room, and there is a whole script at every moment.
 * `weave launch` removes its stopped container, but aborts at one of another image name. The data is in `weavedb`.
 */
export const swapScript = (peer: HostConfig, from: 'new' | 'old', digest: string): Command<'changes'> => {
  const kept = from === 'new' ? 'old' : 'new';
  const says = `docker rm weave; ln weave weave.${kept}; mv weave.${from} weave`;
  const script = `${PREPARE}next=$1 kept=$2 sha256=$3
${HELPERS}is_wanted "$weave" || is_wanted "$next" || refuse "$next is gone or has another checksum now. The script was not replaced."
docker rm "$container" >/dev/null 2>&1
! is_wanted "$weave" || exit 0
rm -f -- "$kept" && ln -- "$weave" "$kept" && mv -f -- "$next" "$weave"`;
  const args = [...toPrepare(peer), pathAt(peer, from), pathAt(peer, kept), digest];
  return changes('script-swap', script, args, 30_000, { says });
};
