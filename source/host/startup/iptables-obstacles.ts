import { type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../facts/known.ts';
import { type HostFacts, isContainerRunning } from '../host-facts.ts';
import { iptablesBackend, isVersion, LAST_WITH_LEGACY } from '../release.ts';
import { nextVersion } from './next-version.ts';
import { fatalObstacle, type Obstacle, possibleObstacle, uncheckedObstacle } from './obstacle.ts';

// Each release of weave writes its rules to one kind of iptables. If its host uses the other, they can't overrule
// Docker's policy there, which drops the packets between containers. The rules of an earlier weave stay until a reboot.

/** Says what becomes of the traffic, and when, if a weave that uses the other kind of iptables is started on a host. */
function describeHarm(facts: HostFacts): string {
  if (!isContainerRunning(facts)) return "Docker's policy may then drop all packets between containers.";
  if (facts.path.neededRule !== 'weave')
    return "Docker's policy may then drop all packets between containers, perhaps only after the next reboot.";
  return "Traffic then works only until the next reboot, by the rules that the old weave leaves. After it, Docker's policy drops all packets between containers.";
}

/** Returns an obstacle to the first start of this weave on a host that uses another kind of iptables. */
export const iptablesObstacle = (facts: HostFacts, weave = nextVersion(facts)): Obstacle | null => {
  const iptables = knownValue(facts.iptables);
  if (!isVersion(weave)) return null;
  // A switch before the change would cut off the weave that runs now.
  const when = isContainerRunning(facts) ? 'right after this change' : 'first';
  if (iptablesBackend(weave) === 'legacy') {
    if (!iptables?.needsWeaveRules) return null;
    return possibleObstacle(
      (on) =>
        msg`iptables on ${on} uses nf_tables, and weave ${weave} writes legacy rules. ${describeHarm(facts)}`,
      `Switch the host to iptables-legacy and reboot it ${when}, or use weave 2.9.0 or later.`,
    );
  }
  if (iptables === undefined)
    return uncheckedObstacle(
      (on) => msg`The iptables backend on ${on} is not known, and weave ${weave} needs nft.`,
      'Check that iptables -V there says nf_tables.',
    );
  if (iptables.backend !== 'legacy') return null;
  const harm = `${describeHarm(facts)} If the kernel lacks nft, weave doesn't start.`;
  return possibleObstacle(
    (on) => msg`iptables on ${on} is legacy, and weave ${weave} always uses nft. ${harm}`,
    `Use weave ${LAST_WITH_LEGACY}, or switch the host to iptables-nft and reboot it ${when}.`,
  );
};

/**
 * Returns an obstacle if the containers of a running peer talk only by a rule that its weave won't write again after
 * a reboot. It is a doubt if somebody has added that rule, because the host may load it at boot.
 */
export function leftoverRuleObstacle(facts: HostFacts): Obstacle | null {
  const { neededRule, otherIptables } = facts.path;
  const weave = nextVersion(facts);
  if (!neededRule || !isVersion(weave) || iptablesBackend(weave) !== otherIptables?.backend) return null;
  const [used, otherRelease] =
    otherIptables.backend === 'nft' ? ['legacy', LAST_WITH_LEGACY] : ['nft', '2.9.0 or later'];
  const mix = (on: Message) =>
    msg`Weave ${weave} writes its rules to iptables-${otherIptables.backend}, but Docker on ${on} uses iptables-${used}.`;
  const cure = `the host to iptables-${otherIptables.backend} and reboot it, or use weave ${otherRelease}.`;
  if (neededRule === 'added')
    return possibleObstacle(
      (on) =>
        msg`${mix(on)} Traffic passes only by a rule that somebody has added there. Unless the host loads it at boot, its containers are cut off after a reboot.`,
      `Make sure that the rule is saved. To end the mix, switch ${cure}`,
    );
  return fatalObstacle(
    (on) =>
      msg`${mix(on)} Traffic passes only by the rules that an earlier weave has left there. After a reboot they are gone, and the containers are cut off.`,
    `Switch ${cure}`,
  );
}
