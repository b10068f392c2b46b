import { changeRef, consoleCommand, msg } from '../../base/text/message.ts';
import type { Host } from '../../host/host-state.ts';
import { nextLaunch } from '../../host/startup/next-launch.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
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

/** The variable that holds weave's password. */
export const PASSWORD = 'WEAVE_PASSWORD';

/** Returns the password of a host; null if it is not known. */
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
    action: msg`${changeRef('Sync the config')}.`,
    read: (host, all) => {
      const own = passwordOf(host);
      if (own === null) return null;
      if (own.value === '') return '';
      const hasDigests = all.map(passwordOf).every((other) => !other?.value || other.digest);
      return (hasDigests && own.digest) || 'set';
    },
    reason: (own, usual) => {
      if (own === '') return 'not set';
      return usual === '' ? 'set, the others have none' : 'another one than the others have';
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
      const own = passwordOf(host);
      if (own === null || host.report === null) return unknownResult(host.id);
      const running = host.facts?.file.runningPasswordDigest ?? null;
      if (own.digest !== null && running !== null && own.digest !== running)
        return problemResult(host.id, 'changed in the file since weave started');
      const next = host.facts && nextLaunch(host.facts);
      if (own.value === '' && host.report.encryption && next?.hasAllOptions && next.hasAllVariables)
        return problemResult(host.id, 'removed from the file since weave started');
      return own.value !== '' && host.report.encryption === false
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
