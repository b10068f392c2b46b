import type { Secret } from '../base/text/secret.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { ScriptPlace } from '../host/upgrade-facts.ts';
import { BYTES_FOLLOW, type Command, changes, type Feed, reads } from './command.ts';
import { scripts } from './scripts.ts';
import { weaveSetupArguments } from './weave.ts';

// The commands that bring a release of weave, its script and its images, to a host. A `Feed` pipes the output of a
// command on another host into one of them. `says` is the short form of a command that is shown to people.

/** Exit code: the command failed, and the host is as it was. */
export const EXIT_HOST_UNCHANGED = 78;

/** How long a pull or copy of images may take, in ms. `scripts/lib/time-limit.sh` has the same limit. */
const IMAGE_TIMEOUT = 1_800_000;

/** Returns the path of the installed weave script, or of `weave.new` or `weave.old` beside it. */
const scriptPath = ({ weave }: HostConfig, place: ScriptPlace): string =>
  place === 'installed' ? weave : `${weave}.${place}`;

/** Builds a command that prints `BYTES_FOLLOW`, a size, and then bytes, as a `Feed` needs it. */
const senderCommand = (
  name: string,
  script: string,
  args: readonly string[],
  timeout = 90_000,
): Command<'reads'> => reads(name, script, args, timeout, { privileged: 'if-possible' });

/**
 * Builds the command that downloads a weave script and prints it.
 * It stores nothing: it is for the checksum in the plan.
 */
export const previewDownload = (address: string): Command<'reads'> =>
  senderCommand('script-preview', scripts.scriptPreview, [address]);

/** Builds the command that prints a weave script of this host, to copy it to another. */
export const sendScript = (peer: HostConfig, place: ScriptPlace): Command<'reads'> =>
  senderCommand('script-send', `echo ${BYTES_FOLLOW} $(wc -c <"$1"); exec cat -- "$1"`, [
    scriptPath(peer, place),
  ]);

/** Builds the command that prints images of this host as an archive, to copy them to another. */
export const sendImages = (peer: HostConfig, images: readonly string[]): Command<'reads'> =>
  senderCommand('images-send', scripts.imagesSend, [...weaveSetupArguments(peer), ...images], IMAGE_TIMEOUT);

/** Where a host gets a script: from the URL `address`, from `input`, or from another host by `feed`. */
export type ScriptSource = { readonly address?: string; readonly input?: Secret; readonly feed?: Feed };

/** Builds the command that writes `weave.new`: whole and with this sha256, or not at all. */
export const placeScript = (
  peer: HostConfig,
  digest: string,
  { address = '', ...bytes }: ScriptSource,
): Command<'changes'> =>
  changes('script-place', scripts.scriptPlace, [scriptPath(peer, 'new'), digest, address], 90_000, {
    says: address === '' ? 'cat >weave.new' : `curl ${address} >weave.new`,
    ...bytes,
  });

/**
 * Builds the command that installs weave's script at `path`: whole and with this sha256, or not at all.
 * A file that is there is kept as a backup of the change `run`.
 */
export const installScript = (
  path: string,
  digest: string,
  run: string,
  { address = '', ...bytes }: ScriptSource,
): Command<'changes'> => {
  const sender = bytes.feed ? `ssh ${bytes.feed.from} cat weave` : 'cat';
  const says = address === '' ? `${sender} >weave` : `curl ${address} >weave`;
  const backup = `${path}.weave-console-${run}`;
  return changes('script-place', scripts.scriptPlace, [path, digest, address, backup], 90_000, {
    says,
    ...bytes,
  });
};

/** Builds the command that pulls images by `docker pull`. */
export const pullImages = (peer: HostConfig, images: readonly string[]): Command<'changes'> =>
  changes('images-pull', scripts.imagesPull, [...weaveSetupArguments(peer), ...images], IMAGE_TIMEOUT, {
    says: images.map((image) => `docker pull ${image}`).join('; '),
    showsOutput: true,
  });

/** Builds the command that loads into Docker the images that `feed` brings from another host. */
export const loadImages = (peer: HostConfig, feed: Feed): Command<'changes'> =>
  changes('images-load', scripts.imagesLoad, weaveSetupArguments(peer), IMAGE_TIMEOUT, {
    says: `ssh ${feed.from} docker save | docker load`,
    feed,
  });

/**
 * Builds the command that installs `weave.new` or `weave.old`, if it has this sha256, and keeps the present script
 * as the other.
 * It also removes weave's stopped container.
 */
export const swapScript = (peer: HostConfig, from: 'new' | 'old', digest: string): Command<'changes'> => {
  const kept = from === 'new' ? 'old' : 'new';
  const says = `docker rm weave; ln weave weave.${kept}; mv weave.${from} weave`;
  const args = [...weaveSetupArguments(peer), scriptPath(peer, from), scriptPath(peer, kept), digest];
  return changes('script-swap', scripts.scriptSwap, args, 30_000, { says });
};
