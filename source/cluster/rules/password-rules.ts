import { changeRef, consoleCommand, msg } from '../../base/text/message.ts';
import type { Host } from '../../host/host-state.ts';
import { nextLaunch } from '../../host/startup/next-launch.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import { SYNC_ADVICE } from '../../host/sync-advice.ts';
import {
  bothValues,
  majorityRule,
  okResult,
  problemResult,
  type Rule,
  selectHosts,
  unknownResult,
  unlessFileMissing,
} from './rule.ts';

export const PASSWORD = 'WEAVE_PASSWORD';

/** The value by which `passwordRule` compares a host without a password. */
const NO_PASSWORD = '';

/** Returns the password in a host's files; null if it is not known. Its `value` is empty if none is set. */
const passwordOf = ({ facts }: Host) => facts && analyzeStartup(facts).password;

/**
 * The rule that all hosts have the same password in their files. It compares salted digests.
 * If any host with a password lacks the digest, it compares only whether a password is set.
 */
export const passwordRule: Rule = unlessFileMissing(
  majorityRule({
    id: 'password',
    subject: PASSWORD,
    title: `${PASSWORD} is the same on all hosts`,
    from: 'host',
    action: msg`${SYNC_ADVICE}.`,
    read: (host, all) => {
      const password = passwordOf(host);
      if (password === null) return null;
      if (password.value === '') return NO_PASSWORD;
      const hasDigests = all.map(passwordOf).every((other) => !other?.value || other.digest);
      return hasDigests && password.digest ? password.digest : 'set';
    },
    reason: (password, usual) => {
      if (password === NO_PASSWORD) return 'not set';
      return usual === NO_PASSWORD ? 'set, the others have none' : 'another one than the others have';
    },
  }),
);

/**
 * The rule that weave runs with the password that is in its file. Otherwise a peer that is restarted alone gets the new
 * password, and no link to the peers that still run with the old one.
 */
export const passwordInUseRule: Rule = {
  id: 'password-in-use',
  subject: PASSWORD,
  headline: 'Old password in use',
  title: 'Weave runs with the password of its file',
  from: 'host',
  action: msg`A peer that restarts alone is cut off. Restart all peers together: ${consoleCommand('restart', '--together')}.`,
  check: (cluster, ids) =>
    selectHosts(cluster, ids).map((host) => {
      const password = passwordOf(host);
      if (password === null || host.report === null) return unknownResult(host.id);
      const runningDigest = host.facts?.file.runningPasswordDigest ?? null;
      if (password.digest !== null && runningDigest !== null && password.digest !== runningDigest)
        return problemResult(host.id, 'changed in the file since weave started');
      const next = host.facts && nextLaunch(host.facts);
      const isNextLaunchFullyKnown = next?.hasAllOptions && next.hasAllVariables;
      if (password.value === '' && host.report.encryption && isNextLaunchFullyKnown)
        return problemResult(host.id, 'removed from the file since weave started');
      return password.value !== '' && host.report.encryption === false
        ? problemResult(host.id, 'set in the file, but weave runs without it')
        : okResult(host.id);
    }),
};

/** The rule that all peers encrypt their links, or none does. */
export const encryptionRule: Rule = majorityRule({
  id: 'encryption',
  subject: 'Encryption',
  title: 'All peers encrypt, or none does',
  from: 'weave',
  action: msg`Set the same ${PASSWORD} everywhere (${changeRef('sync config')}), then restart the peers that differ.`,
  read: ({ report }) => {
    if (report?.encryption == null) return null;
    return report.encryption ? 'on' : 'off';
  },
  reason: bothValues,
});
