import { isHarmlessText } from '../../base/text/harmless-words.ts';
import { SECRET_NAME } from '../../weave/harmless-patterns.ts';
import { splitArguments } from '../../weave/launch-arguments.ts';
import { isPeer, matcher, type PassedVariables, redactValue } from './redaction.ts';

// A value that a person types goes into plans, logs and the lock. So it must pass the filters for what is read from hosts.

const namesSecret = matcher(SECRET_NAME, 'i');

/** Whether a word is an option, or `NAME=VALUE` for Docker, or has only usual words, small numbers, paths and hosts. */
function isHarmlessWord(word: string, passed: PassedVariables): boolean {
  const [, name, value = ''] =
    /^([A-Za-z_][\w.-]*|--?[a-z][a-z-]*(?==|$))(?:=|(?<=^-.*)$)(.*)$/s.exec(word) ?? [];
  if (name !== undefined) return !namesSecret(name) && isHarmlessValue(name, value, passed);
  const [, host] = /^(?:https?|tcp):\/\/([^/]+)\/?$/.exec(word) ?? [];
  if (host !== undefined) return isPeer(host);
  // A volume has colons between its paths and its mode.
  const parts = word.replace(/^unix:\/\/|:(?:r[ow]|[zZ])$/g, '').split(':');
  return parts.every(isHarmlessText);
}

/** Whether the value of a variable is known to hold no secret. */
export const isHarmlessValue = (name: string, value: string, passed: PassedVariables): boolean =>
  redactValue(name, value, passed) === value ||
  splitArguments(value).every(({ text }) => isHarmlessWord(text, passed));
