import { execFileSync } from 'node:child_process';
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createSshRunner } from '../../../source/ssh/ssh-query.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const folder = temporaryFolder();
afterAll(folder.remove);
const [pipe = '', huge = '', including = ''] = ['pipe', 'huge', 'including'].map((name) =>
  join(folder.path, name),
);
execFileSync('mkfifo', [pipe]);
writeFileSync(huge, '');
truncateSync(huge, 65e6);
writeFileSync(including, `Include ${huge}\n`);

it.each([
  ['is a pipe', pipe, pipe, 'it is a pipe, not a file'],
  ['is a device', '/dev/zero', '/dev/zero', 'it is a device, not a file'],
  ['includes a huge file', including, huge, 'it is too large: the limit is 64 MB'],
])('refuses an ssh_config that %s', (_, config, named, why) =>
  expect(createSshRunner(['-F', config])(['-v', '--', 'h1'])).rejects.toThrow(
    `${named} can't be used as ssh_config: ${why}. Nothing was changed.`,
  ),
);
