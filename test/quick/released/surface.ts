import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { z } from 'zod';

type Parts = {
  readonly program: Command;
  /** What `plan` takes as its first argument. */
  readonly planWords: readonly string[];
  readonly schemas: Readonly<Record<string, z.ZodType>>;
  readonly exitCodes: readonly number[];
  readonly sourceFolder: string;
};

const offers = (
  command: Command,
  path: string,
  planWords: readonly string[],
  args = command.registeredArguments,
): string[] => [
  `command ${path}`,
  ...command.options.flatMap(({ short, long, required, argChoices = [] }) => [
    ...[short, long].flatMap((flag) => (flag ? `flag ${path} ${flag}${required ? ' VALUE' : ''}` : [])),
    ...argChoices.map((choice) => `flag ${path} ${long} ${choice}`),
  ]),
  ...args.flatMap(({ required, variadic, argChoices = [] }, index) =>
    ['', ...(required ? [] : ['optional']), ...(variadic ? ['several'] : []), ...argChoices].map((more) =>
      `argument ${path} ${index + 1} ${more}`.trim(),
    ),
  ),
  ...(command.name() === 'plan' ? planWords : []).flatMap((word) =>
    offers(command, `${path} ${word}`, [], args.slice(1)),
  ),
  ...command.commands.flatMap((one) => offers(one, `${path} ${one.name()}`, planWords)),
];

const fields = (schema: unknown, path: string): string[] => {
  if (typeof schema !== 'object' || schema === null) return [];
  const {
    properties = {},
    items,
    additionalProperties,
    anyOf = [],
    oneOf = [],
    ...rest
  } = schema as z.core.JSONSchema.JSONSchema;
  // A value that is only printed may fall out of use. One that is read may not.
  const values = path.startsWith('status')
    ? []
    : (rest.enum ?? (rest.const === undefined ? [] : [rest.const]));
  return [
    ...values.map((value) => `${path} = ${value}`),
    ...Object.entries(properties).flatMap(([name, one]) => [
      `${path}.${name}`,
      ...fields(one, `${path}.${name}`),
    ]),
    ...fields(items, `${path}[]`),
    ...fields(additionalProperties, `${path}.*`),
    ...[...anyOf, ...oneOf].flatMap((one) => fields(one, path)),
  ];
};

const variables = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file) && !file.startsWith('demo'))
    .flatMap((file) => [...readFileSync(join(folder, file), 'utf8').matchAll(/\benv\.([A-Z_]+)/g)])
    .map(([, name]) => `variable ${name}`);

/** All that a program offers, one entry a line. */
export const surfaceOf = ({ program, planWords, schemas, exitCodes, sourceFolder }: Parts): string[] =>
  [
    ...new Set([
      ...offers(program, '$', planWords),
      ...Object.entries(schemas).flatMap(([name, schema]) =>
        fields(z.toJSONSchema(schema, { io: 'input' }), `${name} `),
      ),
      ...exitCodes.map((code) => `exit ${code}`),
      ...variables(sourceFolder),
    ]),
  ].sort();
