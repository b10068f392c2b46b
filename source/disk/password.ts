import { randomBytes } from 'node:crypto';
import { decodeFile } from '../base/text/bytes.ts';
import { clean } from '../base/text/clean.ts';
import { Secret } from '../base/text/secret.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import type { PasswordSource } from '../change/params.ts';
import { fileLimits } from '../input/limits.ts';
import { describeFileError, readBytes, systemErrorCode } from '../input/read-file.ts';
import { expandHome } from './files.ts';

/** Reads a password from a file or a pipe. A byte order mark and the line ends after the password are no part of it. */
const readFile = (path: string): Secret => {
  try {
    const bytes = readBytes(expandHome(path), fileLimits.password);
    return new Secret(decodeFile(bytes).replace(/[\r\n]+$/, ''));
  } catch (error) {
    // A path that is not there may be the password itself, given by mistake.
    throw new UsageProblem(
      systemErrorCode(error) === 'ENOENT'
        ? 'The file of --password-file is not there. Nothing was changed.'
        : `${clean(path, 200)} can't be read: ${describeFileError(error)}. Nothing was changed.`,
    );
  }
};

/** Generates a password of 192 random bits, or reads one. Hexadecimal digits need no quotes in any file or tool. */
export const passwordSource: PasswordSource = {
  generate: () => new Secret(randomBytes(24).toString('hex')),
  readFile,
};
