import type { Machine } from '../machine/machine.ts';
import { imagesOf, releases } from '../releases.ts';
import { result, type StandIn } from './command.ts';

/** A script that somebody installs by hand brings its images along. */
const imagesOn = ({ images, scriptVersion }: Machine): readonly string[] => [
  ...new Set([...imagesOf(scriptVersion), ...images]),
];

const lines = (texts: readonly string[]): string => texts.map((text) => `${text}\n`).join('');

/** The verbs of docker for images. An archive is filler and a last line with the names, so a cut one has none. */
export const imageVerbs: Readonly<Record<string, StandIn>> = {
  images: (machine) => result(0, lines(imagesOn(machine))),
  image: (_, [_inspect, _f, _format, ...names]) => result(0, lines(names.map((name) => `amd64 ${name}`))),
  pull: async (machine, [name = '']) => {
    await machine.sleep(500);
    if (!machine.reachesRegistry || !releases.flatMap(imagesOf).includes(name)) {
      const registry = /^[^/]*[.:][^/]*(?=\/)/.exec(name)?.[0] ?? 'registry-1.docker.io';
      return result(
        1,
        '',
        `Error response from daemon: Get "http://${registry}/v2/": dial tcp ${registry}: connect: connection refused\n`,
      );
    }
    machine.images.add(name);
    return result(0, `Status: Downloaded newer image for ${name}\n`);
  },
  save: (machine, names) =>
    names.every((name) => imagesOn(machine).includes(name))
      ? result(0, `${'layer\n'.repeat(500_000)}${names.join(' ')} end\n`)
      : result(1, '', 'Error response from daemon: reference does not exist\n'),
  load: async (machine, [last = '']) => {
    const names = last.split(' ');
    if (names.pop() !== 'end') return result(1, '', `${machine.system.archiveCut}\n`);
    await machine.sleep(1500);
    for (const name of names) machine.images.add(name);
    return result(0, lines(names.map((name) => `Loaded image: ${name}`)));
  },
};
