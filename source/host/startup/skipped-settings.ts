import { consoleCommand, type Message, msg, shellRef } from '../../base/text/message.ts';
import { SECRET_NAME } from '../../weave/harmless-patterns.ts';
import { refusedSettings } from '../../weave/settings.ts';
import { isHostSpecific } from '../files/host-specific-settings.ts';
import { displayPath, type FileLocation, parseCommands } from '../files/unit-directives.ts';
import { isNamedAfterWeave, isWeaveFile } from '../files/weave-variables.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import type { Obstacle } from './obstacle.ts';
import { analyzeStartup, passedVariables, passwordVariable } from './startup.ts';

// Finds the lines that name a variable of weave, and that systemd doesn't take, such as `export WEAVE_PASSWORD=…`.
// Correcting one by hand changes a single host at its next start, which may cut it off. So the advice is a change.

type SkippedLine = FileLocation & { readonly variable: string; readonly isInUnit?: true };

/** Whether a shell may read the files in place of systemd, and so understands more of them. */
function mayBeSourced(facts: HostFacts): boolean {
  const { list, directives } = analyzeStartup(facts);
  return (
    list.kind === 'no-unit' ||
    list.kind === 'unclear' ||
    directives.flatMap(parseCommands).some(([program]) => ['.', 'source'].includes(program?.text ?? ''))
  );
}

/** Returns the skipped lines of an environment file. In a file of the whole host, they may be meant for PAM. */
export function skippedLinesOf(facts: HostFacts, file: FileState): readonly SkippedLine[] {
  const skipped = file.flaws.filter(({ kind }) => kind === 'skipped');
  if (skipped.length === 0 || mayBeSourced(facts)) return [];
  const isForWeave = (name: string) =>
    isWeaveFile(file.name) || isNamedAfterWeave(name) || passedVariables(facts).names.includes(name);
  return skipped.flatMap(({ line, variable }) =>
    isForWeave(variable) ? { path: file.path, line, variable } : [],
  );
}

/** Returns the advice that puts a variable into effect, and cuts no host off. */
function adviseOnUse(facts: HostFacts, variable: string): Message {
  const together = 'Correcting the line by hand may cut the host off at its next start.';
  // systemd writes a line that it skips into the journal, so that password is no secret any more.
  if (variable === passwordVariable(facts))
    return msg`${together} Give all peers a new password together, with an outage of several seconds: ${consoleCommand('password')}.`;
  if (variable === facts.file.variable)
    return `Write ${variable}="…" on a line of its own in the environment file, with the same options as on the other peers.`;
  if (isHostSpecific({ name: variable, value: '' }) || new RegExp(SECRET_NAME, 'i').test(variable))
    return `To use it, write ${variable}=VALUE on a line of its own in the environment file.`;
  if (refusedSettings.some(([pattern]) => pattern.test(variable))) return together;
  return msg`${together} To give all peers the value: ${consoleCommand('set', `${variable}=VALUE`)}.`;
}

/** Returns an obstacle if systemd skips a setting of weave. The password and the list of peers come first. */
export function skippedSettingObstacle(facts: HostFacts): Obstacle | null {
  const { files, variables, password } = analyzeStartup(facts);
  const all: readonly SkippedLine[] = [
    ...files.flatMap((file) => skippedLinesOf(facts, file)),
    ...(facts.setup?.skippedLines ?? []).map((line) => ({ ...line, isInUnit: true as const })),
  ];
  const find = (name: string) => all.find(({ variable }) => variable === name);
  const skipped = find(passwordVariable(facts)) ?? find(facts.file.variable) ?? all[0];
  if (skipped === undefined) return null;

  const { path, line, variable, isInUnit } = skipped;
  const isPassword = variable === passwordVariable(facts);
  const isSetElsewhere = isPassword ? Boolean(password?.value) : variables.has(variable);
  const losesPassword = isPassword && !isSetElsewhere && facts.file.runningPasswordDigest !== null;
  const losesPeers = variable === facts.file.variable && !isSetElsewhere;
  const rule = isInUnit
    ? 'In a unit it takes only Environment=NAME=VALUE below [Service].'
    : 'It takes only NAME=VALUE on a line of its own, without a word such as export.';
  const effect = () => {
    if (isSetElsewhere) return 'Weave gets the value of another line.';
    if (losesPassword) return 'Weave would start without its password.';
    if (isPassword) return "So nothing is encrypted there, and anybody who reaches weave's port can join.";
    return losesPeers ? 'Weave would start as a cluster of its own.' : 'Weave starts without it.';
  };
  const deletion = isInUnit
    ? msg`Delete that setting from the unit, and run ${shellRef('systemctl daemon-reload')}.`
    : 'If the skipped setting is still there, delete it.';
  return {
    because: (on) =>
      msg`systemd doesn't take ${variable} from line ${line} of ${displayPath(path)} on ${on}. ${rule} ${effect()}`,
    remedy: msg`${adviseOnUse(facts, variable)} ${deletion}`,
    weight: losesPassword || losesPeers ? 'fatal' : 'doubt',
  };
}
