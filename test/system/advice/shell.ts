import type { Machine } from '../../../source/demo/machine/machine.ts';
import { linkName } from '../../../source/demo/programs/network.ts';
import { attachContainer, restartContainer } from '../../../source/demo/world/containers.ts';
import type { Container } from '../../../source/demo/world/host.ts';
import { call } from '../../simulation/world/programs.ts';
import { mend } from './defects.ts';
import type { Site } from './site.ts';

type Effect = (machine: Machine, ...words: string[]) => unknown;

const findContainer = ({ host }: Machine, name: string): Container => {
  const found = host.containers.find((one) => one.name === name || linkName(one) === name);
  if (found === undefined) throw new Error(`${host.id} has no container ${name}.`);
  return found;
};

const attach: Effect = (machine, name = '') =>
  attachContainer(machine.world, machine.host, findContainer(machine, name));

const openChain: Effect = ({ host: { path } }, chain) =>
  path.blockingRule?.chain === chain && Object.assign(path, { blockingRule: null });

/** What the commands in advice do to a simulated host, where the demo's own programs don't know them. */
const effects: readonly (readonly [RegExp, Effect])[] = [
  [/^systemctl start docker$/, (machine) => Object.assign(machine, { dockerRuns: true })],
  [
    /^ip link set vxlan-6784 up$/,
    (machine) => mend('VXLAN link down')(machine) && Object.assign(machine.host, { vxlanBlockedAt: null }),
  ],
  [/^docker exec weave iptables -w -t mangle -I OUTPUT -j WEAVE-IPSEC-OUT$/, mend('IPsec rules bypassed')],
  [/^chmod 600 \S+$/, mend('readable backup')],
  [/^ip link set weave up$/, ({ host }) => Object.assign(host.path, { isBridgeUp: true })],
  [
    /^ip link set (vethw\w+) master weave up$/,
    (machine, link) => Object.assign(findContainer(machine, link), { link: 'ok' }),
  ],
  [/^iptables -I (\S+) -i weave -o weave -j ACCEPT$/, openChain],
  // A simulated rule drops all packets or none, so the last rule of a connection's repair lifts it. That the repair
  // opens this connection and no other is proved on a real kernel, in rulesets.test.ts.
  [/^iptables -I \S+ -i weave -o weave -s \S+ -d \S+ -p tcp --dport \d+ -j ACCEPT$/, () => undefined],
  [/^iptables -I (\S+) -i weave -o weave -s \S+ -d \S+ -p tcp --sport \d+ ! --syn -j ACCEPT$/, openChain],
  [
    /^sysctl -w net\.netfilter\.nf_conntrack_max=(\d+)$/,
    ({ host: { path } }, max) => Object.assign(path, { conntrack: { ...path.conntrack, max: Number(max) } }),
  ],
  [
    /^firewall-cmd (?:--permanent )?--(?:zone=block --(change-interface=weave|add-forward)|add-rich-rule=".* port=53 .*")$/,
    ({ host: { path } }, option) => {
      const opened =
        option === undefined
          ? { answersLookups: true }
          : { ...(option === 'add-forward' && { forwards: true }) };
      path.firewalld &&= { ...path.firewalld, ...opened };
    },
  ],
  [
    /^weave dns-remove ([\d.]+) -h (\S+)$/,
    ({ host: { path } }, address, name) => {
      path.foreignNames = path.foreignNames.filter((one) => one.address !== address || one.name !== name);
    },
  ],
  [
    /^docker exec weave sh -c .* add-datapath-interface datapath /,
    ({ host, world }) => host.weaver && Object.assign(host.weaver, { flowsClearedAt: world.now }),
  ],
  [/^weave attach (?:[\d./]+ )*(\S+)$/, attach],
  [/^docker network connect weave (\S+)$/, attach],
  [
    /^weave dns-add (\S+) -h (\S+)$/,
    (machine, name, dns) =>
      Object.assign(findContainer(machine, name), { dnsNames: [dns], removedDnsNames: [] }),
  ],
  [
    /^docker (?:re)?start (\S+)$/,
    (machine, name) => restartContainer(machine.world, machine.host, findContainer(machine, name)),
  ],
  [/^rm (?:-f )?(\/.*)$/, ({ files }, paths) => paths.split(' ').map((path) => files.remove(path))],
  [
    /^tr -d - <\/proc\/sys\/kernel\/random\/uuid >\/etc\/machine-id$/,
    (machine) => {
      machine.host.machineId = machine.world.random.hex(32);
      machine.writeIds();
    },
  ],
];

/** Runs one pasted line on a simulated host. It never reaches a real shell. Throws if it fails, or if nothing knows it. */
const paste = async (machine: Machine, line: string): Promise<void> => {
  for (const [form, effect] of effects) {
    const [isMatch, ...words] = form.exec(line) ?? [];
    if (isMatch) return void effect(machine, ...words);
  }
  const [program = '', ...args] = line.split(' ');
  const { code, stderr } = await call(machine, program, ...args);
  if (code !== 0) throw new Error(`"${line}" failed on ${machine.host.id}: ${stderr}`);
};

/** Returns the commands among the lines of some advice. */
export const commandsIn = (lines: readonly string[]): readonly string[] =>
  lines.flatMap((line) => (line.startsWith(' ') ? line.trim() : []));

/** Pastes the commands among these lines on the host that the last sentence before them names, or else on `otherwise`. */
export const pasteAll = async (
  { testbed }: Pick<Site, 'testbed'>,
  lines: readonly string[],
  otherwise = '',
): Promise<void> => {
  const machines = [...testbed.peers, ...testbed.spares];
  let on = otherwise;
  for (const line of lines) {
    on = /^(?:Run on|On|Give) ([\w.]*\w)/.exec(line)?.[1] ?? on;
    if (!line.startsWith(' ')) continue;
    const machine = machines.find(({ host }) => host.id === on || host.address === on);
    if (machine === undefined) throw new Error(`The advice doesn't say where to run: ${lines.join('\n')}`);
    await paste(machine, line.trim());
  }
};
