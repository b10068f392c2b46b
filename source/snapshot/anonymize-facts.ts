import { ACCOUNT_FIELDS } from '../host/facts/account.ts';
import { APPLICATION_FIELDS } from '../host/facts/applications.ts';
import type { Disguises, Pseudonyms } from '../host/facts/disguise.ts';
import { allFacts } from '../host/facts/table.ts';
import { CHANGE_DETAIL_FIELDS } from '../host/read-details.ts';
import { setupFields } from './anonymize-setup.ts';

/** Returns the disguise of every field of the probe. */
export const allFields = (argumentVariables: readonly string[] = []): Disguises => ({
  ...Object.fromEntries(allFacts.flatMap(([, { fields }]) => Object.entries(fields))),
  ...ACCOUNT_FIELDS,
  ...APPLICATION_FIELDS,
  ...CHANGE_DETAIL_FIELDS,
  ...setupFields(argumentVariables),
});

/** Creates the function that anonymizes one line of the probe's output. It returns null for a line to leave out. */
export function createFactAnonymizer(pseudonyms: Pseudonyms, argumentVariables: readonly string[]) {
  const disguises = new Map(Object.entries(allFields(argumentVariables)));
  return (field: string, text: string, isKnown: boolean): string | null =>
    // The text of a fact that could not be read is the reason, which may name a path.
    isKnown ? (disguises.get(field)?.(text, pseudonyms) ?? null) : text.replace(/\S*\/\S*/g, 'a file');
}
