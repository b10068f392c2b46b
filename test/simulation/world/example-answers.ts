import { allFacts, type FactName } from '../../../source/host/facts/table.ts';
import { exampleLines } from '../../support/cluster/example-facts.ts';

/** The facts that `host-script.ts` works out from the simulated host. */
const modelled =
  `container docker leftovers containers routes addresses disk shortages clock reclaimed changes firewall
  bridge conntrack leftBridge containerNames scriptVersion running images inUse ipv6OnlyPorts iptables openvswitch systemd trial upgrade sshPath
  keptAdditions job applications debt hooks ready`.split(/\s+/);

export const isModelled = (name: FactName): boolean => modelled.includes(name);

/** Prints the example of every other fact that this reading asks for. Polling has no `extras`. */
export function exampleAnswers(extras: string | undefined, runsWeave: boolean): string {
  const occasions = ['always', runsWeave ? 'weave-runs' : 'weave-stopped'];
  if (extras !== undefined) occasions.push('change', ...extras.split(','));
  return allFacts
    .filter(([name, { readWhen }]) => occasions.includes(readWhen) && !isModelled(name))
    .flatMap(([, fact]) => exampleLines(fact).map((line) => `${line}\n`))
    .join('');
}
