import { clean } from '../../base/text/clean.ts';
import { redactLabelledSecrets, redactUnknownWords } from '../../base/text/secret.ts';
import type { ProbeFields } from '../probe-fields.ts';

/** Reads a line that `emit_error` has printed. It is in `FIELD-scrubbed` if the host has removed its secrets from it. */
export function readError(fields: ProbeFields, field: string): string | null {
  const scrubbed = fields.first(`${field}-scrubbed`);
  if (scrubbed !== undefined) return redactLabelledSecrets(clean(scrubbed, 500));
  return redactUnknownWords(clean(fields.first(field) ?? '', 300), fields.all('unresolved')) || null;
}
