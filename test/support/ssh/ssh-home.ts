import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * An `ssh` for PATH that reads the ssh_config of this folder and no other: OpenSSH finds the user's own by the passwd entry,
 * whatever HOME says. Returns the environment for a program that shall use it.
 */
export const sshHome = (
  folder: string,
  config: string,
): { readonly file: string; readonly env: Record<string, string> } => {
  const file = join(folder, 'ssh_config');
  const bin = join(folder, 'bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(file, config);
  writeFileSync(join(bin, 'ssh'), `#!/bin/sh\nexec /usr/bin/ssh -F '${file}' "$@"\n`);
  chmodSync(join(bin, 'ssh'), 0o755);
  return { file, env: { PATH: `${bin}:${process.env.PATH}`, HOME: folder } };
};
