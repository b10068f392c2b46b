import { hostsWithVerb, listHosts } from '../../base/text/formatting.ts';
import { joinMessages, msg } from '../../base/text/message.ts';
import { adviseRestartForIpsec } from '../../cluster/describe/fallbacks.ts';
import { type IpsecFault, ipsecFaults, sendsEncrypted } from '../../cluster/encryption.ts';
import { trafficPaths } from '../../cluster/traffic/path-faults.ts';
import { fallbacks } from '../../cluster/transport.ts';
import { routerName } from '../../host/startup/startup.ts';
import { type FindingContext, findingAbout, inConfigOrder, repairOn, suggestRestart } from '../finding.ts';

const senders = (context: FindingContext, faults: readonly IpsecFault[]) =>
  inConfigOrder(
    context,
    faults.map(({ from }) => from),
  );

const IN_THE_CLEAR =
  'Packets of containers cross the network in the clear, although weave reports "encrypted".';

/** Says that packets get lost, unless both ends of each link have no rules left that would drop them. */
function describeDrops(faults: readonly IpsecFault[]): readonly string[] {
  const unmarked = new Set(faults.flatMap(({ from, state }) => (state === 'unmarked' ? from : [])));
  if (faults.every(({ from, to }) => unmarked.has(from) && unmarked.has(to))) return [];
  return [
    'The rules that are left drop packets that are not marked as encrypted. That can cut containers off, and make links fall back to sleeve.',
  ];
}

/** Reports hosts that have lost rules without which their links are in the clear, or carry nothing. */
function reportLostRules(context: FindingContext, all: readonly IpsecFault[]) {
  const faults = all.filter(({ state }) => state === 'unmarked' || state === 'unrecognized');
  const hosts = senders(context, faults);
  const clear = faults.filter((end) => sendsEncrypted(context, end) === false);
  const isOnSleeve = ({ from, to }: IpsecFault) =>
    fallbacks(context).some((end) => end.from === from && end.to === to && !end.isOneSided);
  return findingAbout(hosts, {
    id: 'ipsec-rules-lost',
    severity: clear.length > 0 || !faults.every(isOnSleeve) ? 'critical' : 'warning',
    subject: [],
    title:
      clear.length > 0
        ? msg`Traffic from ${listHosts(senders(context, clear))} is not encrypted`
        : msg`Weave's rules for IPsec are gone on ${listHosts(hosts)}`,
    because: joinMessages([
      msg`The firewall on ${listHosts(hosts)} has lost weave's rules for IPsec, as happens when it is flushed or reloaded.`,
      ...(clear.length > 0 ? [IN_THE_CLEAR] : []),
      ...describeDrops(faults),
    ]),
    remedy: adviseRestartForIpsec(context, hosts),
    suggestedChange: suggestRestart(hosts[0]),
  });
}

/** Reports hosts on which a rule of the site keeps packets from weave's rules. A restart would leave that order. */
const reportBypassedRules = (context: FindingContext, all: readonly IpsecFault[]) => {
  const faults = all.filter(({ state }) => state === 'bypassed');
  const paths = trafficPaths(context).filter(({ id }) => faults.some(({ from }) => from === id));
  return [...Map.groupBy(paths, ({ facts }) => routerName(facts))].flatMap(([router, group]) =>
    findingAbout(group, {
      id: 'ipsec-bypassed',
      severity: 'critical',
      title: msg`Fast datapath on ${listHosts(group)} is not encrypted`,
      because: joinMessages([
        "A rule in the chain OUTPUT of the table mangle accepts its packets before weave's rules mark them for IPsec.",
        IN_THE_CLEAR,
        ...describeDrops(faults),
      ]),
      ...repairOn(group, {
        advice: "Put weave's rules first there:",
        commands: [`docker exec ${router} iptables -w -t mangle -I OUTPUT -j WEAVE-IPSEC-OUT`],
        afterwards: 'Then take that rule out of the saved rules, or the fault returns with the next boot.',
      }),
    }),
  );
};

/** Reports hosts that still encrypt, but no longer refuse unencrypted packets. */
function reportLostGuards(context: FindingContext, all: readonly IpsecFault[]) {
  const hosts = senders(
    context,
    all.filter(({ state }) => state === 'unguarded'),
  );
  return findingAbout(hosts, {
    id: 'ipsec-unguarded',
    title: msg`${hostsWithVerb(hosts, 'accepts', 'accept')} unencrypted packets`,
    because:
      "The table filter has lost weave's rules for IPsec, as happens when a firewall is reloaded. Traffic is still encrypted, but forged packets with the address of a peer get in.",
    remedy: adviseRestartForIpsec(context, hosts),
    suggestedChange: suggestRestart(hosts[0]),
  });
}

/** Reports links that weave calls encrypted, although the rules of their hosts say otherwise. */
export function reportIpsecFaults(context: FindingContext) {
  const started = new Set(trafficPaths(context).map(({ id }) => id));
  const faults = ipsecFaults(context).filter(({ from }) => started.has(from));
  return [
    ...reportLostRules(context, faults),
    ...reportBypassedRules(context, faults),
    ...reportLostGuards(context, faults),
  ];
}
