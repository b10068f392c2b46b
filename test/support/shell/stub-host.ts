import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';
import { temporaryFolder } from '../ssh/keys.ts';

/** PATH comes first, because CI puts other shells and tools there. */
const FOLDERS = [...(process.env.PATH?.split(':') ?? []), '/usr/bin', '/bin', '/usr/sbin', '/sbin'];
const USUAL = [
  'awk',
  'cat',
  'cksum',
  'date',
  'dirname',
  'env',
  'grep',
  'head',
  'od',
  'id',
  'openssl',
  'printf',
  'rm',
  'rmdir',
  'sed',
  'sh',
  'sha256sum',
  'sleep',
  'stat',
  'test',
  'timeout',
  'tr',
  'true',
  'uname',
  'wc',
];

/** Takes the folders of this machine out of the PATH that scripts set, so that a test can leave a program out. */
export const withoutSystemPath = (text: string): string =>
  text.replaceAll(/PATH=\$PATH:\/usr\/local\/sbin[\w/:]*/g, '');

/**
 * A folder that plays a host: its PATH holds only the usual tools and the stubs a test writes. `{}` in a stub stands
 * for the folder.
 */
export const stubHost = (
  stubs: Readonly<Record<string, string>>,
  options: { readonly without?: readonly string[]; readonly shell?: string } = {},
) => {
  const { path: folder, remove } = temporaryFolder();
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  for (const tool of USUAL) {
    if (options.without?.includes(tool) || tool in stubs) continue;
    const found = FOLDERS.map((path) => join(path, tool)).find((path) => existsSync(path));
    if (found) symlinkSync(found, join(bin, tool));
  }
  const write = (name: string, content: string, mode = 0o644): string => {
    const file = join(folder, name);
    mkdirSync(dirname(file), { recursive: true });
    // A link in bin/ leads to a program of this machine, which the write would replace.
    if (name.startsWith('bin/')) rmSync(file, { force: true });
    writeFileSync(file, content);
    chmodSync(file, mode);
    return file;
  };
  for (const [name, body] of Object.entries(stubs))
    write(`bin/${name}`, `#!/bin/sh\n${body.replaceAll('{}', folder)}\n`, 0o755);
  return {
    folder,
    write,
    remove,
    /** Runs a command as sshd would, by a real shell; the PATH that the script adds to is gone, too. */
    run: (command: Command) => {
      const line = withoutSystemPath(commandLine(command, { sudo: false }));
      const { stdout, status } = spawnSync(options.shell ?? '/bin/sh', ['-c', line], {
        encoding: 'utf8',
        env: { PATH: bin },
        input: withoutSystemPath(revealInput(command)) || 'must not be read',
      });
      return { stdout, status };
    },
  };
};
