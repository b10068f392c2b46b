import { clean } from '../../base/text/clean.ts';
import { allOf, drop } from './disguise.ts';
import { defineFact } from './fact.ts';
import { knownFact } from './known.ts';

const MAX_COPIES = 100;

/** The files in the folders of weave's unit and environment files that have the password, with links resolved. */
export const passwordCopies = defineFact<readonly string[]>({
  subject: 'copies',
  readWhen: 'copies',
  fields: allOf('password-copy password-copies-known', drop),
  example: ['password-copies-known yes'],
  read: (fields) =>
    knownFact(
      fields
        .all('password-copy')
        .slice(0, MAX_COPIES)
        .map((path) => clean(path, 300)),
    ),
});
