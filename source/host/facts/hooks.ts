import { type Debt, type HookFacts, parseHookRuns, readDebt, readHookFacts } from '../hooks.ts';
import type { ProbeFields } from '../probe-fields.ts';
import { allOf, drop, keep } from './disguise.ts';
import { defineFact } from './fact.ts';
import { type Known, knownFact, knownIfParsed } from './known.ts';

/** Whether the host owes after-start, and so may be out of service. */
export const debt = defineFact<Debt | null>({
  subject: 'hooks',
  readWhen: 'always',
  fields: { debt: keep, ...allOf('hook-owed debt-flaw', drop) },
  example: [],
  read: (fields) => knownFact(readDebt(fields)),
  ifSilent: () => knownFact(null),
});

/** A change reads the debt with the hooks, and must not take an unknown one for none. */
const readHooks = (fields: ProbeFields): Known<HookFacts> =>
  fields.why('debt') ? fields.unknown('debt') : knownFact(readHookFacts(fields));

/** The site's hooks. Reading this runs none. */
export const hooks = defineFact({
  subject: 'hooks',
  readWhen: 'change',
  fields: allOf('hook hook-flaw hook-folder-entry hook-drained hook-patched', drop),
  example: [],
  read: readHooks,
  ifSilent: readHooks,
});

/** The answer of the hook `ready`, which runs for this reading. */
export const ready = defineFact({
  subject: 'hooks',
  readWhen: 'ready',
  fields: { ready: drop },
  example: ['ready weave-console-reason hook-begins ready', 'ready weave-console-reason hook-passed'],
  read: (fields) => knownIfParsed(parseHookRuns(fields.all('ready'))[0]),
});
