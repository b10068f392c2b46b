import { Ajv2020 } from 'ajv/dist/2020.js';

// Each `format` in our schemas has a pattern beside it.
const ajv = new Ajv2020({ allErrors: true, allowUnionTypes: true, validateFormats: false });

/** Returns a copy that refuses undeclared fields. The shipped schemas allow them, so that later releases can add some. */
const closed = (schema: object): object =>
  JSON.parse(JSON.stringify(schema), (_, part) =>
    part?.properties ? { additionalProperties: false, ...part } : part,
  );

/** Returns what in `value` breaks the schema, including fields that the schema doesn't declare. */
export const violations = (value: unknown, schema: object, name: string): readonly string[] => {
  const validate = ajv.compile(closed(schema));
  validate(value);
  return (validate.errors ?? []).map(
    ({ instancePath, message, params }) => `${name}${instancePath} ${message}: ${JSON.stringify(params)}`,
  );
};
