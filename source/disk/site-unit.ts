import { readFileSync, statSync } from 'node:fs';
import { decodeFile, detectUtf16 } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { errorMessage } from '../base/text/formatting.ts';
import type { SiteUnit } from '../host/inventory.ts';
import { expandHome } from './files.ts';

const MAX_BYTES = 65_536;

/** Returns why this text can't be the unit for weave; null if it can. */
const findUnitProblem = (text: string): string | null => {
  if (Buffer.byteLength(text) > MAX_BYTES) return 'is larger than 64 KiB';
  const hasInvalidByteOutsideComments = /^(?![ \t]*[#;]).*\ufffd/m.test(text);
  if (text.includes('\0') || hasInvalidByteOutsideComments) return 'is not text in UTF-8';
  if (!/^[ \t]*ExecStart[ \t]*=/m.test(text)) return 'has no ExecStart= line: is it a unit?';
  // Every user of a host can read its units, and the console shows them.
  const withoutComments = text.replace(/^\s*[#;].*$/gm, '');
  if (/passw(?:or)?d|passphrase|secret|token|credential|:\/\/[^\s/@]+@/i.test(withoutComments))
    return 'holds a password: that belongs into the environment file';
  return null;
};

/**
 * Reads and checks the site's own systemd unit, which a `unitFile` setting names. Throws RangeError with the reason.
 */
export const readSiteUnit = (given: string): SiteUnit => {
  const path = expandHome(given);
  const shown = clean(path, 200);
  let text: string;
  try {
    // Check first: reading a device or a pipe may never end.
    const found = statSync(path);
    if (!found.isFile()) throw new RangeError(`${shown} is not a file`);
    if (found.size > MAX_BYTES) throw new RangeError(`${shown} is larger than 64 KiB`);
    const bytes = readFileSync(path);
    text = detectUtf16(bytes) === null ? bytes.toString() : decodeFile(bytes);
  } catch (error) {
    if (error instanceof RangeError) throw error;
    throw new RangeError(`cannot be read: ${clean(errorMessage(error), 200)}`);
  }
  const wrong = findUnitProblem(text);
  if (wrong !== null) throw new RangeError(`${shown} ${wrong}`);
  return { path, text };
};
