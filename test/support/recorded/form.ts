import type { Result } from '../../../source/demo/programs/command.ts';

/** What differs from host to host and from run to run. Words, punctuation and line ends stay. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [/\/[^\s=]*\/hosts\/h\d\/bin\//g, '/usr/local/bin/'],
  [/\/[^\s=]*\/hosts\/h\d/g, ''],
  [/^= (user|uid|tool|file-mode|pace) .*/gm, '= $1'],
  [/^= (?:root-folder|file-origin|unit-target) .*\n/gm, ''],
  [/^(= stamp [a-z-]+):.*/gm, '$1'],
  // The recorded hosts ran scripts that reported no progress, and didn't mark Docker's errors.
  [/^= pulling .*\n|^weave-console-reason docker-said /gm, ''],
  // They also stamped fewer parts, and told the architecture in more readings.
  [/^= (?:stamp (?:trial|image-for|openvswitch|architecture)|architecture .*)\n/gm, ''],
  // Real hosts have apt, and simulated ones don't.
  [/^= stamp docker-update\n/gm, ''],
  // Only the addresses in these lines are read, of which a simulated end has those on weave.
  [/^used\b.*\n/gm, ''],
  [/(?<=^to .*) $/gm, ''],
  // Docker's own bridges follow its containers, which the demo has only on weave.
  [/^= route .* dev docker_gwbridge .*\n/gm, ''],
  [/(?<=^= route .* dev docker0 .*?) *(?:linkdown *)?$/gm, ''],
  [/ \w+\[\d+\]: .*/g, ' PROGRAM[PID]: TEXT'],
  [/(?<=Monotonic=)[1-9]\d*/g, 'TIME'],
  [/(lookup \S+ on) .*/g, '$1 SERVER'],
  // Of a container's state the demo has only what the console reads.
  [/,"(?:Paused|Restarting|OOMKilled|Dead|Error|StartedAt|FinishedAt)":[^,}]*/g, ''],
  [/\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/g, 'NAME'],
  [/\bvethwl[0-9a-f]+/g, 'vethwlENDPOINT'],
  [/\b[0-9a-f][0-9a-f-]{11,}\b/g, 'ID'],
  [/\b\d+(?:\.\d+){3}(?::\d+ *)?/g, 'ADDRESS'],
  [/(?<!exit code \d*|ExitCode":\d*|Status=\d*|^= (?:docker|script-version|systemd) .*)\d+/gm, '0'],
];

/** `.Router.Name: string` for each value. */
const fieldsOf = (value: unknown, path = ''): string[] =>
  typeof value === 'object' && value !== null
    ? Object.entries(value).flatMap(([key, inner]) =>
        fieldsOf(inner, Array.isArray(value) ? `${path}[]` : `${path}.${key}`),
      )
    : [`${path}: ${value === null ? 'null' : typeof value}`];

/** Sorted and without repeats, because weave's lists and parallel calls have no order. */
const linesOf = (text: string): string[] => {
  const flat = text.replace(/^\{".*/gm, (json) => fieldsOf(JSON.parse(json)).join('\n'));
  const general = VARYING.reduce((rest, [pattern, name]) => rest.replace(pattern, name), flat);
  return [...new Set(general.split(/(?<=\n)/))].sort();
};

/** Returns an answer of the probe without the lines of these fields. */
export const withoutFields = (answer: Result, fields: readonly string[]): Result => ({
  ...answer,
  stdout: answer.stdout.replace(/^[=!] (?:stamp )?([^\s:]+).*\n/gm, (line, field: string) =>
    fields.includes(field) ? '' : line,
  ),
});

export const formOf = ({ code, stdout, stderr }: Result) => ({
  code,
  stdout: linesOf(stdout),
  stderr: linesOf(stderr),
});
