import { redactLabelledSecrets } from '../../base/text/secret.ts';
import { SECRET_NAME } from '../../weave/harmless-patterns.ts';
import { parseLaunchOptions } from '../../weave/launch-arguments.ts';
import { parseEnvironmentFile } from '../files/environment-file.ts';
import { isWeaveFile, usedVariables } from '../files/weave-variables.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { analyzeStartup, passedVariables, passwordVariable } from './startup.ts';

// A secret goes only into a file that is weave's alone. Whoever else reads a file passes its variables on, or loses the
// file when it becomes private.

/** Matches the files whose variables every login gets, by PAM or by its shell. */
const LOGIN_FILE =
  /\/etc\/(?:environment|environment\.d\/[^/]+|profile\.d\/[^/]+|default\/locale|locale\.conf)$/;

/** Who reads a file besides weave's unit. `programs` follows from variables that weave has no use for. */
export type OtherReaders =
  | { readonly kind: 'logins' | 'programs' }
  | { readonly kind: 'units'; readonly units: readonly string[] };

/** Returns who else reads an environment file; null if it is weave's alone. */
export function otherReadersOf(facts: HostFacts, file: FileState): OtherReaders | null {
  if ([file.name, file.path].some((path) => LOGIN_FILE.test(path))) return { kind: 'logins' };
  // A unit such as weave-expose.service is a part of weave.
  const units = (facts.setup?.otherReaders ?? []).flatMap(({ unit, path }) =>
    path === file.name && !/weave/i.test(unit) ? unit : [],
  );
  if (units.length > 0) return { kind: 'units', units: [...new Set(units)] };
  const isUsed = usedVariables(analyzeStartup(facts).directives);
  const isForWeave = [file.name, file.path].some(isWeaveFile) || Object.keys(file.settings).every(isUsed);
  return isForWeave ? null : { kind: 'programs' };
}

/** Returns the file for a host's first password: one that is weave's alone, if its unit reads any. */
export const passwordFile = (facts: HostFacts): FileState =>
  otherReadersOf(facts, facts.file) === null
    ? facts.file
    : (analyzeStartup(facts).files.find((file) => file.state === 'there' && !otherReadersOf(facts, file)) ??
      facts.file);

const secretName = new RegExp(SECRET_NAME, 'i');

/** Returns the parts of an environment file that are known to be secrets. */
function secretsIn(facts: HostFacts, text: string): readonly string[] {
  const isLabelled = (part: string) => secretName.test(part.replace(/=[^=]*$/, '')) && /=./.test(part);
  return parseEnvironmentFile(text).entries.flatMap(({ name, value }) => {
    if (passedVariables(facts).holders.includes(name))
      return parseLaunchOptions(value).flatMap((one) => (secretName.test(one.option ?? '') ? one.value : []));
    const isSecret =
      name === passwordVariable(facts) ||
      `${name}=${value}`.split(/\s+/).some(isLabelled) ||
      redactLabelledSecrets(value) !== value;
    return isSecret && value !== '' ? value : [];
  });
}

/** Whether a new text gives a file a secret that it lacks. */
export function addsSecret(facts: HostFacts, file: FileState, text: string): boolean {
  const present = secretsIn(facts, file.content?.reveal() ?? '');
  return secretsIn(facts, text).some((secret) => !present.includes(secret));
}
