import { mostCommon } from '../../../base/majority.ts';
import { hostsWithVerb } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, msg } from '../../../base/text/message.ts';
import { passwordInUseRule } from '../../../cluster/rules/password-rules.ts';
import { failedResults } from '../../../cluster/rules/rule.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { analyzeStartup } from '../../../host/startup/startup.ts';
import { type Check, type CheckContext, check, checkOn } from '../check.ts';
import { lookUpHost, toRuleContext } from '../host-lookup.ts';
import { answeringPeerReports } from '../reports.ts';
import { type CheckIssue, inconclusive, warn } from '../result.ts';
import type { CopySourceLookup } from '../service/obstacles.ts';
import { symptomId } from '../symptoms.ts';

// Weave encrypts if it is started with a password, and links only with peers that have the same one. These checks
// compare the password in a host's files, which counts from its next start, with the one that the peers run with.

/** Whether weave will encrypt after its next start; null if that is not known. */
const willEncrypt = (context: CheckContext, id: HostAddress): boolean | null => {
  const { facts } = lookUpHost(context, id);
  if (facts === null || (facts.file.state === 'missing' && !facts.setup)) return null;
  const { password } = analyzeStartup(facts);
  if (password === null) return null;
  return password.value !== '';
};

/** Whether most of these peers encrypt their traffic now. Null if that is not known. */
const majorityEncrypts = (context: CheckContext, ids: readonly HostAddress[]): boolean | null =>
  mostCommon(answeringPeerReports(context, ids).map(({ report }) => report.encryption));

/**
 * Checks that the files of `from`, which all hosts get, leave encryption as the running peers have it. It blocks if
 * they turn encryption off. It warns if they turn it on, or change the password.
 */
export const encryptionKept = (from: HostAddress, members: readonly HostAddress[]): Check => {
  const title = 'The new settings fit the encryption of the running peers';
  return checkOn([from], 'encryption-kept', title, (context) => {
    const encryptsNow = majorityEncrypts(context, members);
    const encryptsLater = willEncrypt(context, from);
    if (encryptsNow === null || encryptsLater === null) return null;
    if (!encryptsNow && !encryptsLater) return null;
    if (!encryptsLater) {
      const advice = msg`Sync from another host. To turn encryption off: ${consoleCommand('password', '--off')}.`;
      return msg`The running peers encrypt, and ${hostRef(from)} sets no WEAVE_PASSWORD. ${advice}`;
    }

    const advice = msg`Afterwards, run ${consoleCommand('restart', '--together')}.`;
    if (!encryptsNow)
      return warn(msg`The running peers do not encrypt, and all hosts get a WEAVE_PASSWORD. ${advice}`);
    // The rule fails if weave on `from` runs with a password other than the one in its file.
    const isNewPassword = failedResults(passwordInUseRule.check(toRuleContext(context), [from])).length > 0;
    if (!isNewPassword) return null;
    return warn(
      msg`All hosts get a WEAVE_PASSWORD that weave on ${hostRef(from)} doesn't use yet. ${advice}`,
    );
  });
};

/** Returns those of `others` that are known to run with another password than the files of `id` have. */
function peersWithOtherPassword(
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): readonly HostAddress[] {
  // Passwords are compared by salted digests. All must have the same salt, so all are taken from the session's
  // polling, and none from the facts that were read for this change.
  const polledFacts = (host: HostAddress) => {
    const reading = lookUpHost(context, host).state?.reading;
    return reading?.kind === 'facts' ? reading.facts : null;
  };
  const hostFacts = polledFacts(id);
  const password = hostFacts ? analyzeStartup(hostFacts).password : null;
  const fileDigest = password?.digest ?? null;
  return others.filter((other) => {
    const runningDigest = polledFacts(other)?.file.runningPasswordDigest ?? null;
    return fileDigest !== null && runningDigest !== null && runningDigest !== fileDigest;
  });
}

/**
 * Returns the password mismatch that would keep a weave with the files of `id` from linking with the others,
 * if any.
 */
const passwordIssue = (
  context: CheckContext,
  id: HostAddress,
  others: readonly HostAddress[],
): CheckIssue => {
  const othersEncrypt = majorityEncrypts(context, others);
  const hostWillEncrypt = willEncrypt(context, id);
  if (others.length === 0) return null;
  if (othersEncrypt === null) return inconclusive('Whether the other peers encrypt is not known.');
  if (hostWillEncrypt === null) return null;
  const advice = msg`Correct the file first. If all files are right, run ${consoleCommand('restart', '--together')}.`;
  if (hostWillEncrypt && !othersEncrypt)
    return msg`The file on ${hostRef(id)} sets a password, the others run without one. ${advice}`;
  if (!hostWillEncrypt && othersEncrypt)
    return msg`The file on ${hostRef(id)} sets no password, the others run with one. ${advice}`;
  const mismatched = peersWithOtherPassword(context, id, others);
  if (!hostWillEncrypt || mismatched.length === 0) return null;
  return msg`The file on ${hostRef(id)} has another password than ${hostsWithVerb(mismatched, 'runs', 'run')} with. ${advice}`;
};

/** Checks that a peer that restarts alone comes back with the password that the other peers still run with. */
export const restartsWithSamePassword = (id: HostAddress, others: readonly HostAddress[]): Check =>
  checkOn(
    [id],
    symptomId('encrypts', id),
    msg`${hostRef(id)} comes back with the password of the others`,
    (context) => passwordIssue(context, id, others),
  );

/** Checks that a new host, which gets the files of `from`, gets the password that the members run with. */
export const copyHasClusterPassword = (from: CopySourceLookup, members: readonly HostAddress[]): Check =>
  check(symptomId('copy-encrypts'), 'The new host gets the password that the peers run with', (context) => {
    const source = from(context);
    return source === null ? null : passwordIssue(context, source, members);
  });
