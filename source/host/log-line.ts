/**
 * A line of a unit's log.
 * `wall` is its time by the host's clock; null for a line without one, such as `-- Boot … --`.
 */
export type LogLine = { readonly wall: number | null; readonly text: string };

/** Matches what `journalctl -o short-iso` puts in front of a message: time, host, program and process id. */
const JOURNAL_PREFIX = /^(\d{4}-\d\d-\d\dT[\d:]{8}[+-]\d\d:?\d\d) \S+ (?:([^\s[\]]+)(?:\[\d+\])?: )?/;
/** Matches the level and the time that weave puts in front of its own messages. */
const WEAVE_PREFIX = /^([A-Z]{4}): \d{4}\/\d\d\/\d\d [\d:.]+ /;

/**
 * Splits a line of the journal into its time and its message.
 * Weave's own time goes, and so does its usual level, INFO.
 */
export function parseLogLine(line: string): LogLine {
  const [prefix = '', time = '', program] = JOURNAL_PREFIX.exec(line) ?? [];
  const wall = Date.parse(time);
  if (Number.isNaN(wall)) return { wall: null, text: line };
  const message = line.slice(prefix.length);
  const [weavePrefix, level] = WEAVE_PREFIX.exec(message) ?? [];
  if (weavePrefix === undefined)
    return { wall, text: program === undefined ? message : `${program}: ${message}` };
  const text = message.slice(weavePrefix.length);
  return { wall, text: level === 'INFO' ? text : `${level}: ${text}` };
}
