import { type ProbeFields, parseInteger } from '../probe-fields.ts';
import { allOf, keep } from './disguise.ts';
import { defineFact } from './fact.ts';
import { type Known, knownFact, unknownFact } from './known.ts';

function readClock(fields: ProbeFields): Known<number> {
  const millisText = fields.first('clock-ms');
  // A time in ms has 13 digits. Older snapshots may have more, from the `date` of uutils (the Rust coreutils).
  // Only the first 10 digits, the seconds, are right then.
  const [, uutilsSeconds] = /^(\d{10})\d{4,9}$/.exec(millisText ?? '') ?? [];
  const millis = parseInteger(millisText);
  if (millis !== null && uutilsSeconds === undefined) return knownFact(millis);

  const seconds = parseInteger(uutilsSeconds ?? fields.first('clock-s'));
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
