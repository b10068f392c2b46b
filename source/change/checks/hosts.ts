import { endSentence } from '../../base/text/formatting.ts';
import { hostRef, hostsIn, type Message, msg } from '../../base/text/message.ts';
import type { Gap } from '../../cluster/gaps.ts';
import { CLOCK_LIMIT, clockRule, clockSpread } from '../../cluster/rules/consistency-rules.ts';
import { isReadAsRoot } from '../../host/facts/account.ts';
import { gapsInFacts } from '../../host/gaps.ts';
import { type HostFacts, leftoverNames, leftoversOf } from '../../host/host-facts.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { describeReason } from '../../host/reasons.ts';
import { explainShellError, LIMITED_SUDO } from '../../remote/shell-errors.ts';
import { type Check, type CheckContext, check, checkOn, onlyInPlan } from './check.ts';
import { checkFact } from './facts.ts';
import {
  checkHostFacts,
  lookUpHost,
  readableHosts,
  UNKNOWN_HOST,
  unreadableHostIssue,
  whyNotRead,
} from './host-lookup.ts';
import { mergeIssues, uncheckedFor } from './merge-results.ts';
import { checkRule } from './reports.ts';
import {
  block,
  type CheckIssue,
  inconclusive,
  missingHosts,
  unreadResult,
  warn,
  warnOfAbsence,
} from './result.ts';
import { dockerOutageIssue } from './service/docker.ts';
import { checkUnitFacts } from './service/service.ts';
import { symptomId } from './symptoms.ts';

// Checks of the hosts themselves: SSH, root access, Docker, clocks, and what an earlier weave has left there.

/** Returns the subject for the title of a check: a single host, or else "Every host". */
export const titleSubject = (hosts: readonly HostAddress[]): Message =>
  hosts.length === 1 ? hostRef(hosts[0]) : 'Every host';

/**
 * Creates one check that runs on each host. Of several hosts it skips the unreadable ones, which `hostsReachable`
 * reports.
 */
export const checkEachHost = (
  hosts: readonly HostAddress[],
  id: string,
  title: Message,
  run: (context: CheckContext, host: HostAddress) => CheckIssue,
): Check =>
  checkOn(hosts, id, title, (context) => {
    const asked = hosts.length === 1 ? hosts : readableHosts(context, hosts);
    if (asked.length === 0) return unreadableHostIssue(lookUpHost(context, hosts[0] ?? UNKNOWN_HOST));
    return mergeIssues(asked.map((host) => run(context, host)));
  });

/** Returns an issue if the host can't be read. `toResult` decides how severe it is, and `suffix` ends its text. */
const unreachableIssue = (
  context: CheckContext,
  id: HostAddress,
  toResult = block,
  suffix = '',
): CheckIssue => {
  const host = lookUpHost(context, id);
  if (host.facts !== null) return null;
  if (host.problem === null) return unreadResult(msg`${hostRef(id)} was not checked yet.`);
  return missingHosts([id], toResult(msg`${hostRef(id)} can't be reached: ${whyNotRead(host)}${suffix}`));
};

/** Checks that every host can be reached and read. */
export const hostsReachable = (hosts: readonly HostAddress[]): Check =>
  checkOn(hosts, symptomId('host-reached'), msg`${titleSubject(hosts)} can be reached`, (context) =>
    mergeIssues(hosts.map((id) => unreachableIssue(context, id))),
  );

/**
 * Checks that one host can be reached, and only warns if not, so that a person accepts each unreachable host
 * separately. Weave need not run there.
 */
export const warnIfUnreachable = (id: HostAddress): Check =>
  checkOn([id], `reached:${id}`, msg`${hostRef(id)} can be reached`, (context) =>
    unreachableIssue(context, id, warnOfAbsence, ' Its files stay as they are.'),
  );

/** Returns the gaps in what a change has read of these hosts. Other checks tell of a host that was not read at all. */
export const gapsOfHosts = (context: CheckContext, ids: readonly HostAddress[]): readonly Gap[] =>
  ids.flatMap((host) => {
    const { facts, report } = lookUpHost(context, host);
    return facts ? gapsInFacts(facts, report).map((gap) => ({ ...gap, host })) : [];
  });

/** Names what the readings of these hosts lack, since a check that rests on it may find nothing. */
export const hostsFullyRead = (ids: readonly HostAddress[]): Check =>
  onlyInPlan(
    check('fully-read', 'Each host that answers was read in full', (context) =>
      uncheckedFor(gapsOfHosts(context, ids)),
    ),
  );

/** Says why the account can't run commands as root on a host; null if it can. */
export function whyNotRoot(id: HostAddress, facts: HostFacts): Message | null {
  const { sudo, sudoRefusal = 'nothing', isSudoLimited, user } = facts;
  if (isReadAsRoot(facts)) return null;
  const refusal = isSudoLimited
    ? LIMITED_SUDO
    : (explainShellError(sudoRefusal, user) ?? `sudo refused, and said: ${sudoRefusal}`);
  const why = sudo === null ? 'the config says "sudo": "never"' : refusal;
  return msg`${user || 'This account'} can't become root on ${hostRef(id)}: ${why}.`;
}

/** Checks that every host runs commands as root, and has flock and awk, which are needed to replace files safely. */
export const hasRootAndTools = (hosts: readonly HostAddress[]): Check =>
  checkEachHost(hosts, 'root', msg`${titleSubject(hosts)} runs commands as root`, (context, id) =>
    checkHostFacts(context, id, (facts) => {
      const missing = ['flock', 'awk'].filter((tool) => !facts.tools.includes(tool));
      const notRoot = whyNotRoot(id, facts);
      if (notRoot !== null) return notRoot;
      if (missing.length === 0) return null;
      return msg`${hostRef(id)} has no ${missing.join(' and no ')}. Install it first.`;
    }),
  );

/** Checks that the lock can be held on each of these hosts that answers. A majority would hold it without them. */
export const lockCanBeHeld = (hosts: readonly HostAddress[]): Check =>
  onlyInPlan(
    check('lock-folders', 'The lock can be held on each host that changes', (context) =>
      mergeIssues(
        readableHosts(context, hosts).map((id) =>
          checkFact(context, id, 'lockRefusal', (word) => {
            const why = word && describeReason('lock', word);
            return why ? msg`The lock can't be held on ${hostRef(id)}: ${endSentence(why)}` : null;
          }),
        ),
      ),
    ),
  );

/** Returns the checks that every host can be reached, can run commands as root, and has flock and awk. */
export const canRunAsRoot = (...hosts: readonly HostAddress[]): readonly Check[] => [
  hostsReachable(hosts),
  // Polling never asks for the sudo password, so it can't tell whether root access works.
  onlyInPlan(hasRootAndTools(hosts)),
];

export const dockerRuns = (...hosts: readonly HostAddress[]): Check =>
  checkEachHost(hosts, 'docker', msg`${titleSubject(hosts)} runs docker`, (context, id) =>
    checkHostFacts(context, id, (facts) => {
      // A change always has Docker list its containers for these.
      if (facts.leftovers.known) return null;
      return (
        dockerOutageIssue(id, facts, block) ?? msg`Docker doesn't answer on ${hostRef(id)}. Start it first.`
      );
    }),
  );

/** Returns an issue that lists what is left of weave on a host, followed by `advice`. */
export const leftoversIssue = (context: CheckContext, id: HostAddress, advice: string): CheckIssue =>
  checkHostFacts(context, id, (facts) => {
    const { container } = facts;
    const left = {
      ...leftoversOf(facts),
      ...(container.known && { container: container.value.status !== 'absent' }),
    };
    const present = leftoverNames(left, true);
    if (present.length > 0) return msg`${hostRef(id)} still has ${present.join(', ')}.${advice}`;
    const unknown = leftoverNames(left, undefined);
    if (unknown.length === 0) return null;
    return inconclusive(msg`Whether ${hostRef(id)} still has ${unknown.join(', ')} is not known.`);
  });

/** Checks that a reset has left nothing of weave on the host, and that its unit is not active. */
export const weaveFullyRemoved = (id: HostAddress): Check =>
  checkOn([id], 'nothing-left', msg`Nothing of weave is left on ${hostRef(id)}`, (context) =>
    mergeIssues([
      leftoversIssue(context, id, ''),
      checkUnitFacts(context, id, ({ active }) =>
        active === 'active' ? msg`The unit of ${hostRef(id)} is still active.` : null,
      ),
    ]),
  );

/**
 * Checks that the clocks of the hosts agree. A difference is a warning, and blocks if weave would refuse
 * links for it.
 */
export const clocksInSync = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'clock', clockRule.title, (context) => {
    const asked = readableHosts(context, ids);
    const result = checkRule(clockRule, asked, { level: warn }).run(context);
    // The offset differs by a second from one reading to the next.
    const key = `${result.level} ${hostsIn(result.because).join()}`;
    if (clockSpread(asked.map((id) => lookUpHost(context, id))) < CLOCK_LIMIT) return { ...result, key };
    const because = msg`${result.because} Weave refuses a link if the clocks differ by more than 15 min.`;
    return { ...block(because), key: `refused ${key}` };
  });
