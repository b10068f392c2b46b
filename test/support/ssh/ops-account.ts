import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OwnFiles } from './sshd.ts';

const pam = (...auth: readonly string[]): string =>
  [
    ...auth.map((module) => `auth required ${module}`),
    'account required pam_permit.so',
    'session required pam_permit.so',
    '',
  ].join('\n');

/** The account `ops`, with the password "typed-otter" and the one-time code 12345678. */
export const ops =
  (sudoers = '') =>
  (folder: string): OwnFiles => {
    const codes = join(folder, 'codes');
    writeFileSync(codes, 'ABCDEFGHIJKLMNOPQRSTUVWXYZ\n" TOTP_AUTH\n12345678\n', { mode: 0o600 });
    const hash =
      '$6$weave$5ZC4VILx3CwWNbI.AB9ih9sV0df8OXtbxWOuUu71mKkQ3BBlIMpYp4dGW36vMX/CvAwEow1NXiWGXN9bbw6ZY0';
    return {
      '/etc/passwd': 'root:x:0:0::/:/bin/sh\nsshd:x:999:65534::/:/bin/false\nops:x:1999:100::/:/bin/sh\n',
      '/etc/shadow': `ops:${hash}:19000::::::\n`,
      '/etc/sudoers': `Defaults lecture=never\n${sudoers}\nops ALL=(ALL) ALL\n`,
      '/etc/pam.d/sudo': pam('pam_unix.so'),
      '/etc/pam.d/sshd': pam('pam_unix.so', `pam_google_authenticator.so user=root secret=${codes}`),
    };
  };

/** Settings of an sshd that asks for both. */
export const twoQuestions = [
  'UsePAM yes',
  'KbdInteractiveAuthentication yes',
  'AuthenticationMethods keyboard-interactive',
];
