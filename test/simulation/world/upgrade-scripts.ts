import type { Machine } from '../../../source/demo/machine/machine.ts';
import { type Result, result } from '../../../source/demo/programs/command.ts';
import { imageOwner } from '../../../source/demo/releases.ts';
import { BYTES_FOLLOW } from '../../../source/remote/command.ts';
import { EXIT_HOST_UNCHANGED } from '../../../source/remote/upgrade.ts';
import { call, linesOf, type Script, sha256 } from './programs.ts';

const unchanged = result(EXIT_HOST_UNCHANGED);

const download = async (machine: Machine, address: string): Promise<string> =>
  (await call(machine, 'curl', address)).stdout;

const sending = (text: string | null | undefined): Result =>
  text ? result(0, `${BYTES_FOLLOW} ${text.length}\n${text}`) : result(1);

/** The commands that print a script or images, for another host. Of an archive only the last line counts. */
export const senderScripts: Readonly<Record<string, Script>> = {
  'script-preview': async (machine, [address = '']) => sending(await download(machine, address)),
  'script-send': ({ files }, [path = '']) => sending(files.read(path)),
  'images-send': async (machine, args) => {
    const { stdout } = await call(machine, 'docker', 'save', ...args.slice(4));
    return sending(stdout.slice(stdout.lastIndexOf('\n', stdout.length - 2) + 1));
  },
};

/** What the scripts of an upgrade do to a host, by the name of their command. */
export const upgradeScripts: Readonly<Record<string, Script>> = {
  'script-place': async (machine, [path = '', digest, address], input) => {
    const text = address ? await download(machine, address) : input;
    if (sha256(text) !== digest) return unchanged;
    machine.files.write(path, text, 0o755);
    return result(0);
  },
  'images-pull': async (machine, args) => {
    for (const image of args.slice(4)) {
      const { code, stderr } = await call(machine, 'docker', 'pull', image);
      if (code !== 0) return { ...unchanged, stderr };
    }
    return result(0);
  },
  'images-load': async (machine, [, , , , source, name = '', mode], input) => {
    if (mode !== 'only' && (await call(machine, 'docker', 'load', input.trimEnd())).code !== 0)
      return unchanged;
    return !source || (await call(machine, 'docker', 'tag', source, name)).code === 0 ? result(0) : unchanged;
  },
  'script-swap': async (machine, [weave = '', , , , next = '', kept = '', digest]) => {
    const { files } = machine;
    const [present = '', wanted = ''] = [weave, next].map((path) => files.read(path) ?? '');
    const isInstalled = sha256(present) === digest;
    if (!isInstalled && sha256(wanted) !== digest) return unchanged;
    await call(machine, 'docker', 'rm', 'weave');
    if (isInstalled) return result(0);
    files.write(kept, present, 0o755);
    files.write(weave, wanted, 0o755);
    files.remove(next);
    return result(0);
  },
};

async function imageFields(machine: Machine): Promise<readonly string[]> {
  const { code, stdout } = await call(machine, 'docker', 'images');
  if (code === 0 && stdout.trim() === '') return ['image-for '];
  return linesOf(stdout).map((name) => `image-for amd64 ${name.split(' ')[0]}`);
}

/** Returns the lines that `probe-extended.sh` adds for an upgrade, without their `= `. `weave` is the path of the script. */
export const upgradeFields = async (machine: Machine, weave: string): Promise<readonly string[]> => [
  'upgrade yes',
  'fetches-known yes',
  ...Object.entries({ installed: weave, new: `${weave}.new`, old: `${weave}.old` }).flatMap(
    ([place, path]) => {
      const [text, version] = /.*^SCRIPT_VERSION="([^"]*).*/ms.exec(machine.files.read(path) ?? '') ?? [];
      return text && version ? `script-${place} ${version} ${sha256(text)} ${imageOwner(version)}` : [];
    },
  ),
  ...(await imageFields(machine)),
];
