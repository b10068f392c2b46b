import { decodeFile } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import type { SiteUnit } from '../host/inventory.ts';
import { fileLimits, formatLimit } from '../input/limits.ts';
import { describeFileError, readBytes } from '../input/read-file.ts';
import { expandHome } from './files.ts';

/** Returns why this text can't be the unit for weave; null if it can. */
const findUnitProblem = (text: string): string | null => {
  if (Buffer.byteLength(text) > fileLimits.unit.bytes)
    return `is larger than ${formatLimit(fileLimits.unit)} in UTF-8`;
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
    text = decodeFile(readBytes(path, fileLimits.unit));
  } catch (error) {
    throw new RangeError(`${shown} cannot be read: ${describeFileError(error)}`);
  }
  const wrong = findUnitProblem(text);
  if (wrong !== null) throw new RangeError(`${shown} ${wrong}`);
  return { path, text };
};
