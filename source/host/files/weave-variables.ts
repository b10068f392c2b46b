import { READ_BY_WEAVE } from '../../weave/harmless-patterns.ts';
import type { Directive } from './unit-directives.ts';

// Tells what belongs to weave from what belongs to its host. A unit may read a file that others read too, such as
// /etc/environment. Changes neither compare, copy nor delete the host's own lines there.

const readByWeave = new RegExp(READ_BY_WEAVE);

/** Every program uses these, so they are the host's even if the unit names them. */
const OF_EVERY_PROGRAM = /^(?:PATH|HOME|LANG)$/;

/** Returns the test for whether weave, or a unit with these directives, uses a variable. */
export function usedVariables(directives: readonly Directive[]): (name: string) => boolean {
  const inUnit = new Set(directives.flatMap(({ value }) => value.match(/(?<=\$\{?)[A-Za-z_]\w*/g) ?? []));
  return (name) => readByWeave.test(name) || (inUnit.has(name) && !OF_EVERY_PROGRAM.test(name));
}

/**
 * Whether a file is there for weave alone, since it or a folder close above it is named after weave. Any of its
 * variables may be meant for a program that the unit runs.
 */
export const isWeaveFile = (path: string): boolean => /weave[^/]*(?:\/[^/]*){0,2}$/i.test(path);

/** Whether a variable has no meaning for any program but weave. */
export const isNamedAfterWeave = (name: string): boolean => /^(?:WEAVE|PEERS$)/.test(name);
