import { expect, it } from 'vitest';
import { adviseToAdmit } from '../../../../source/change/checks/network/admit-hosts.ts';
import type { BridgeFacts } from '../../../../source/host/bridge-facts.ts';
import { pathOf } from '../../../support/cluster/containers.ts';
import { traceAddress } from '../../../support/cluster/traces.ts';
import { plainLines } from '../../../support/plans/messages.ts';
import { worldAt } from '../../../support/plans/steps.ts';

const adviceFor = (firewall: Partial<BridgeFacts>, source = '10.77.0.16') => {
  const path = pathOf(firewall);
  const context = worldAt('18-golden-add/0-before')({ hosts: { h1: path, h2: path } });
  return adviseToAdmit(
    context,
    ['h1', 'h2'].map((name) => ({ id: traceAddress(name), port: 6783, sources: [source] })),
  );
};

it.each<[string, Partial<BridgeFacts>, string]>([
  ['iptables', {}, 'iptables -I INPUT -s 10.77.0.16 -p tcp --dport 6783 -j ACCEPT'],
  ['ufw', { runsUfw: true }, 'ufw prepend allow in from 10.77.0.16 to any port 6783 proto tcp'],
  [
    'firewalld',
    { unjudgedFilters: [{ kind: 'firewalld' }] },
    'firewall-cmd --permanent --add-rich-rule="rule priority=-32000 family=ipv4 source address=10.77.0.16 port',
  ],
  [
    'nftables',
    { unjudgedFilters: [{ kind: 'nftables', table: 'inet site' }] },
    "nft 'insert rule inet site '$chain' ip saddr 10.77.0.16 tcp dport 6783 accept'",
  ],
])('peers with %s get one set of commands that admit only the new host', (_, firewall, command) => {
  const advice = adviceFor(firewall);
  expect(advice).toHaveLength(1);
  expect(plainLines(...advice).join('\n')).toContain(command);
});

it('a table with a hostile name gets into no command', () => {
  const advice = adviceFor({ unjudgedFilters: [{ kind: 'nftables', table: 'inet a;reboot' }] });
  expect(plainLines(...advice).join('\n')).not.toContain('a;reboot');
});

it('a host whose address is not known gets no command', () => {
  expect(adviceFor({}, 'web6')).toEqual([]);
});
