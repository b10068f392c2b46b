import { readApplicationFacts } from '../applications/application-facts.ts';
import { allOf, type Disguises, drop } from './disguise.ts';
import { defineFact } from './fact.ts';
import { knownFact } from './known.ts';

export const applications = defineFact({
  subject: 'units',
  readWhen: 'applications',
  fields: { 'applications-read': drop },
  example: ['applications-read yes'],
  read: (fields) => knownFact(readApplicationFacts(fields)),
});

/** The fields of its parts, each of which is known or not by itself. */
export const APPLICATION_FIELDS: Disguises = allOf(
  `related-units related-unit enabled-by unit-error proxy-clients proxy-clients-known proxy-client likely-proxy-client
  container-states container-state container-traits container-exit kept-unit kept-application`,
  drop,
);
