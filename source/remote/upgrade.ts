import { hostRef, joinMessages, msg } from '../base/text/message.ts';
import type { Secret } from '../base/text/secret.ts';
import type { HostConfig } from '../host/inventory.ts';
import type { ScriptPlace } from '../host/upgrade-facts.ts';
import { BYTES_FOLLOW, type Command, changes, type Feed, reads } from './command.ts';
import { quote } from './quote.ts';
import { scripts } from './scripts.ts';
import { containerName, typedPath } from './typed-line.ts';
import { weaveSetupArguments } from './weave.ts';

/** Exit code: the command failed, and the host is as it was. */
export const EXIT_HOST_UNCHANGED = 78;

/** How long a pull or copy of images may take, in ms. `scripts/lib/time-limit.sh` has the same limit. */
const IMAGE_TIMEOUT = 1_800_000;

/** How long a download may take, in ms: directly, and then through a proxy. */
const DOWNLOAD_TIMEOUT = 150_000;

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
  senderCommand('script-preview', scripts.scriptPreview, [address], DOWNLOAD_TIMEOUT);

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

/** Says how a script gets to `path`. Only a download is something that a person could paste there. */
const describePlacing = (
  peer: HostConfig,
  path: string,
  { address, feed }: ScriptSource,
): Partial<Command> => {
  const file = typedPath(peer, path);
  if (address) return { says: `curl -fsSL -o ${file} ${quote(address)} && chmod 755 ${file}` };
  const origin = feed ? msg`the weave script of ${hostRef(feed.from)}` : 'the weave script that it has';
  return { does: msg`The console copies ${origin} to ${file}, with mode 755.` };
};

/** Builds the command that writes `weave.new`: whole and with this sha256, or not at all. */
export const placeScript = (
  peer: HostConfig,
  digest: string,
  { address = '', ...bytes }: ScriptSource,
): Command<'changes'> =>
  changes('script-place', scripts.scriptPlace, [scriptPath(peer, 'new'), digest, address], 90_000, {
    ...describePlacing(peer, scriptPath(peer, 'new'), { address, ...bytes }),
    ...bytes,
  });

/**
 * Builds the command that installs weave's script at `path`: whole and with this sha256, or not at all.
 * A file that is there is kept as a backup of the change `run`.
 */
export const installScript = (
  peer: HostConfig,
  path: string,
  digest: string,
  run: string,
  { address = '', ...bytes }: ScriptSource,
): Command<'changes'> => {
  const backup = `${path}.weave-console-${run}`;
  return changes('script-place', scripts.scriptPlace, [path, digest, address, backup], 90_000, {
    ...describePlacing(peer, path, { address, ...bytes }),
    ...bytes,
  });
};

/** Builds the command that pulls images by `docker pull`. */
export const pullImages = (peer: HostConfig, images: readonly string[]): Command<'changes'> =>
  changes('images-pull', scripts.imagesPull, [...weaveSetupArguments(peer), ...images], IMAGE_TIMEOUT, {
    says: images.map((image) => `docker pull ${quote(image)}`).join('; ') || undefined,
    reportsPull: true,
  });

/** Builds the command that loads the images that `feed` brings from another host, and then gives one another name. */
export function loadImages(
  peer: HostConfig,
  feed: Feed | null,
  images: readonly string[],
  tag?: { readonly source: string; readonly name: string },
): Command<'changes'> {
  const copy =
    feed &&
    msg`The console pipes docker save on ${hostRef(feed.from)} into docker load, for ${images.join(' ')}.`;
  const naming =
    tag && `No host has ${tag.name}, in which nothing runs. So docker tag gives that name to ${tag.source}.`;
  const tagArguments = tag ? [tag.source, tag.name, feed ? 'load' : 'only'] : [];
  return changes(
    'images-load',
    scripts.imagesLoad,
    [...weaveSetupArguments(peer), ...tagArguments],
    IMAGE_TIMEOUT,
    {
      does: joinMessages([copy, naming].flatMap((sentence) => sentence ?? [])),
      ...(feed && { feed }),
    },
  );
}

/**
 * Builds the command that installs `weave.new` or `weave.old`, if it has this sha256, and keeps the present script
 * as the other.
 * It also removes weave's stopped container.
 */
export const swapScript = (peer: HostConfig, from: 'new' | 'old', digest: string): Command<'changes'> => {
  const kept = from === 'new' ? 'old' : 'new';
  const [installed, next, backup] = (['installed', from, kept] as const).map((place) =>
    typedPath(peer, scriptPath(peer, place)),
  );
  const says = `docker rm ${containerName(peer)}; ln -f ${installed} ${backup} && mv ${next} ${installed}`;
  const args = [...weaveSetupArguments(peer), scriptPath(peer, from), scriptPath(peer, kept), digest];
  return changes('script-swap', scripts.scriptSwap, args, 30_000, { says });
};
