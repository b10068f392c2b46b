import { type ProbeFields, parseInteger } from '../probe-fields.ts';
import { allOf, keep } from './disguise.ts';
import { defineFact } from './fact.ts';
import { type Known, knownFact, unknownFact } from './known.ts';

function readClock(fields: ProbeFields): Known<number> {
  const millis = parseInteger(fields.first('clock-ms'));
  if (millis !== null) return knownFact(millis);

  const seconds = parseInteger(fields.first('clock-s'));
  if (seconds === null) return unknownFact('date did not say a time', 'failed');
  // A time in whole seconds is half a second behind on average.
  return knownFact(seconds * 1000 + 500);
}

/** The time of the host at the end of the reading, in ms since 1970. */
export const clock = defineFact({
  subject: 'clock',
  readWhen: 'always',
  fields: allOf('clock-ms clock-s', keep),
  example: ['clock-ms 1700000000000'],
  read: readClock,
  ifSilent: readClock,
});
