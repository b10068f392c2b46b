import { parseEnvironmentFile } from '../../cluster/environment-file.ts';
import { optionValue, peersIn } from '../../cluster/launch-arguments.ts';
import { environmentFilesIn } from '../../cluster/unit-file.ts';
import type { LaunchOptions } from '../world/host.ts';
import { type HostFiles, places } from './files.ts';
import { unitValues, unitWords } from './unit-file.ts';

/** Parses the arguments of `weave launch`. */
export const launchOptions = (
  args: readonly string[],
  environment: ReadonlyMap<string, string> = new Map(),
): LaunchOptions => {
  const list = args.map((word) => `"${word}"`).join(' ');
  return {
    peers: peersIn(list),
    name: optionValue(list, 'name'),
    nickname: optionValue(list, 'nickname'),
    password: optionValue(list, 'password') || environment.get('WEAVE_PASSWORD') || null,
    range: optionValue(list, 'ipalloc-range') ?? '10.32.0.0/12',
  };
};

/** The files that the unit reads. An empty `EnvironmentFile=` drops those before it. */
export const environmentFiles = (files: HostFiles) =>
  environmentFilesIn(files.read(places.unit) ?? '', 'weave.service', '').map((one) => ({
    ...one,
    path: files.path(one.path),
  }));

/** What the `weave launch` line of the unit asks for; null without such a line or a required file. */
export const unitLaunch = (files: HostFiles): LaunchOptions | null => {
  const variables = new Map<string, string>();
  for (const { path, optional } of environmentFiles(files)) {
    const text = files.read(path);
    if (text === null && !optional) return null;
    for (const { name, value } of parseEnvironmentFile(text ?? '').entries) variables.set(name, value);
  }
  const unit = files.read(places.unit) ?? '';
  const words = [...unitValues(unit, 'ExecStartPre'), ...unitValues(unit, 'ExecStart')]
    .map((line) => unitWords(line, variables))
    .find((line) => line.includes('launch'));
  return words === undefined ? null : launchOptions(words.slice(words.indexOf('launch') + 1), variables);
};
