import { createHash } from 'node:crypto';
import { decodeFile, encodeLossless } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { Secret } from '../base/text/secret.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { parseRelease, type Release } from '../host/release.ts';
import { fileLimits } from '../input/limits.ts';
import { describeFileError, readBytes, systemErrorCode } from '../input/read-file.ts';

const noScript = (name: string, why: string) =>
  new UsageProblem(`${name} is not a weave script: ${why}. Nothing was changed.`);

/**
 * Returns the release of a weave script. `name` is for messages. Throws UsageProblem if this is not the script of a
 * release.
 */
export const parseScriptRelease = (text: string, name: string): Release => {
  const [, version] = /^SCRIPT_VERSION="?([^"\n]*)/m.exec(text) ?? [];
  const [, owner] = /^DOCKERHUB_USER=.*:-([^}"\n]*)/m.exec(text) ?? [];
  if (!text.startsWith('#!')) throw noScript(name, "line 1 doesn't begin with #!");
  if (version === undefined) throw noScript(name, 'it has no line SCRIPT_VERSION=');
  if (owner === undefined || !text.includes('weaveexec')) throw noScript(name, 'it names no images of weave');
  const checksum = createHash('sha256').update(encodeLossless(text)).digest('hex');
  const release = parseRelease([version, checksum, owner]);
  if (release === null) throw noScript(name, `"${clean(version, 40)}" of ${clean(owner, 40)} is no release`);
  return release;
};

const readScriptFile = (path: string): Uint8Array => {
  try {
    return readBytes(path, fileLimits.script);
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT')
      throw new UsageProblem(`${path} is not there. Nothing was changed.`);
    throw new UsageProblem(`${path} can't be read: ${describeFileError(error)}. Nothing was changed.`);
  }
};

/**
 * Reads a local weave script to upgrade to, and identifies its release. It becomes UTF-8 with LF line ends, since a
 * shell runs nothing else. Throws UsageProblem if the file is unreadable or not a weave script.
 */
export const readWeaveScript = (path: string): { release: Release; path: string; text: Secret } => {
  const text = decodeFile(readScriptFile(path)).replaceAll('\r\n', '\n');
  if (text.includes('\ufffd')) throw noScript(path, 'it is not text in UTF-8');
  return { release: parseScriptRelease(text, path), path: clean(path, 200), text: new Secret(text) };
};
