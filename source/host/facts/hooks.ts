import { NO_HOOKS, parseHookRuns, readHookFacts } from '../hooks.ts';
import { allOf, drop } from './disguise.ts';
import { defineFact } from './fact.ts';
import { knownFact, knownIfParsed } from './known.ts';

/** The site's hooks. Reading this runs none. */
export const hooks = defineFact({
  subject: 'hooks',
  readWhen: 'change',
  fields: allOf('hook hook-flaw hook-folder-entry hook-owed hook-drained', drop),
  example: [],
  read: (fields) => knownFact(readHookFacts(fields)),
  ifSilent: () => knownFact(NO_HOOKS),
});

/** The answer of the hook `ready`, which runs for this reading. */
export const ready = defineFact({
  subject: 'hooks',
  readWhen: 'ready',
  fields: { ready: drop },
  example: ['ready weave-console-reason hook-begins ready', 'ready weave-console-reason hook-passed'],
  read: (fields) => knownIfParsed(parseHookRuns(fields.all('ready'))[0]),
});
