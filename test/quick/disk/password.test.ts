import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { chosenPassword } from '../../../source/change/procedures/params/password-input.ts';
import { passwordSource } from '../../../source/disk/password.ts';

const folder = mkdtempSync(join(tmpdir(), 'weave-password-'));
afterAll(() => rmSync(folder, { recursive: true }));

const PASSWORD = ' pä"ss$ ';

it.each([
  ['without a line end', Buffer.from(PASSWORD)],
  ['with a line end', Buffer.from(`${PASSWORD}\n`)],
  ['by Notepad', Buffer.from(`\ufeff${PASSWORD}\r\n\r\n`)],
  ['by PowerShell', Buffer.from(`\ufeff${PASSWORD}\r\n`, 'utf16le')],
])('a password file that was saved %s gives the password', (_, bytes) => {
  writeFileSync(join(folder, 'file'), bytes);
  expect(passwordSource.readFile(join(folder, 'file')).reveal()).toBe(PASSWORD);
});

it('a password file in Latin-1 is refused, since its bytes would be lost', () => {
  const passwordFile = join(folder, 'latin-1');
  writeFileSync(passwordFile, PASSWORD, 'latin1');
  expect(() => chosenPassword({ passwordFile }, passwordSource)).toThrow('is not UTF-8 text');
});

it('the error for a missing file does not repeat its name, which may be the password', () =>
  expect(() => passwordSource.readFile('hunter2')).toThrow(
    /^The file of --password-file is not there\. Nothing was changed\.$/,
  ));

it('a generated password has 192 bits, and is another each time', () => {
  const [one, other] = [passwordSource.generate(), passwordSource.generate()];
  expect([/^[0-9a-f]{48}$/.test(one.reveal()), one.same(other)]).toEqual([true, false]);
});
