import { parseEnvironmentFile } from '../../cluster/environment-file.ts';
import { optionValue, peersIn } from '../../cluster/launch-arguments.ts';
import { environmentFilesIn } from '../../cluster/unit-file.ts';
import type { LaunchOptions } from '../world/host.ts';
import { type HostFiles, places } from './files.ts';

/** The values of a key in a unit file, such as `ExecStart`. */
export const unitValues = (text: string, key: string): string[] =>
  text
    .replace(/\\\r?\n/g, ' ')
    .split(/\r?\n/)
    .flatMap((line) => {
      const [, name, value = ''] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
      return name === key ? [value.trim()] : [];
    });

/** Splits a command line like systemd: `$NAME` becomes one word per word of its value, `${NAME}` exactly one. */
const unitWords = (line: string, variables: ReadonlyMap<string, string>): string[] =>
  (line.match(/"[^"]*"|'[^']*'|\S+/g) ?? []).flatMap((word) => {
    const [, bare] = /^\$([A-Za-z_]\w*)$/.exec(word) ?? [];
    if (bare !== undefined) return (variables.get(bare) ?? '').split(/\s+/).filter((part) => part !== '');
    const plain = word.replace(/^(["'])(.*)\1$/, '$2');
    return [plain.replace(/\$\{([A-Za-z_]\w*)\}/g, (_all, name: string) => variables.get(name) ?? '')];
  });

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
