import { BYTE_ORDER_MARK } from '../../../source/base/text/bytes.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import { insideContainer } from '../../../source/demo/programs/connection.ts';
import { HOST_END } from '../../../source/host/probe-fields.ts';
import { Host } from '../../simulation/world/host.ts';

/** Changes a text that a host sends. */
type Filter = (text: string, machine: Machine) => string;

/** A fault that the demo's hosts don't have, as what it makes of the probe, weave's report, a traffic test or a connection. */
type Defect = Partial<Record<'probe' | 'report' | 'traffic' | 'connection', Filter>> & {
  /** Set if it is a fault of the running router, which a restart ends. */
  readonly endsWithRouter?: true;
};

const withField =
  (field: string): Filter =>
  (text) =>
    text.replace(HOST_END, `= ${field}\n$&`);
const replacing =
  (old: RegExp, text: string): Filter =>
  (all) =>
    all.replace(old, text);
const fileOf = ({ files }: Machine) => files.read(hostPaths.environmentFile) ?? '';

/** A name that no host resolves. */
export const UNKNOWN_NAME = 'gone.invalid';

const defects = {
  'VXLAN link down': { probe: withField('vxlan-down vxlan-6784') },
  'IPsec rules flushed': { probe: replacing(/(?<=ipsec-link )whole/g, 'unmarked'), endsWithRouter: true },
  'IPsec guard flushed': { probe: replacing(/(?<=ipsec-link )whole/g, 'unguarded'), endsWithRouter: true },
  'IPsec rules bypassed': { probe: replacing(/(?<=ipsec-link )whole/g, 'bypassed') },
  'wrong clock': {
    probe: (text) => text.replace(/(?<== clock-ms )\d+/, (time) => `${Number(time) + 120_000}`),
  },
  'route into the range': { probe: withField('route 10.40.0.0/16 dev tun0') },
  'rules of an earlier weave': {
    probe: withField('firewall-other iptables-legacy weave\n= firewall-needs weave'),
  },
  'deleted weave script': {
    probe: replacing(/^= script-version .*/m, '! script-version missing /usr/local/bin/weave'),
  },
  'readable backup': { probe: withField('open-backup /etc/sysconfig/weave.weave-console-old') },
  'owed hook': { probe: withField('debt yes') },
  'closed port': { probe: withField('firewall-drops-link tcp policy') },
  'full /run': { probe: withField('short-of space /run') },
  'port of weave taken': { probe: replacing(/^= ports-known yes$/m, '$&\n= port-in-use tcp 1A7F 00000000') },
  'broken weave script': { probe: replacing(/^(= trial \S+) 0$/m, '$1 1') },
  'pruned image': { probe: replacing(/^= image weave:.*\n/m, '') },
  'second unit': { probe: withField('other-unit weave-old.service') },
  'slow Docker': { probe: withField('timed-out docker') },
  'hung Docker': { probe: withField('docker-state hangs') },
  'high load': {},
  'byte order mark': {
    probe: (text, machine) =>
      fileOf(machine).startsWith(BYTE_ORDER_MARK)
        ? text.replace('= file end', '= file-flaw byte-order-mark 1 PEERS\n$&')
        : text,
  },
  'unknown name': {
    probe: (text, machine) =>
      fileOf(machine).includes(UNKNOWN_NAME) ? withField(`unresolved ${UNKNOWN_NAME}`)(text, machine) : text,
  },
  starting: { report: replacing(/"Ready":true/, '"Ready":false') },
  'no free address': {
    report: (text, { host }) =>
      host.containers.length > 0
        ? text.replace('"PendingAllocates":null', '"PendingAllocates":["web"]')
        : text,
  },
  'silent firewall': { report: replacing(/no route to host/g, 'connection timed out') },
  'connection limit': {
    report: replacing(/dial tcp [^"]*no route to host/g, 'Connection limit reached (1)'),
  },
  'packet loss': { traffic: replacing(/^(to \S+) ok/, '$1 lossy') },
  'TCP redirected': { traffic: replacing(/^(to \S+) ok/, '$1 no-tcp') },
  'pings dropped': { traffic: replacing(/^(to \S+) ok.*/, '$1 none - ping-only') },
  'weaveDNS denies names': { traffic: replacing(/^lookup ok/, 'lookup wrong'), endsWithRouter: true },
  'address twice': { probe: withField('attached-container 0000000000a1 twin proxy ok ? 10.2.1.5/24 - -') },
  'name server gone': {
    probe: (text, machine) =>
      withField(
        [
          'attached-container 0000000000a2 app proxy ok ? 10.2.1.6/24 - -',
          'name-servers 172.17.0.1, 0000000000a2',
          'address 3: docker0 inet 172.20.0.1/16 scope global',
          'dns-listeners - 010014AC',
          'weave-dns 172.20.0.1:53 weave.local yes',
        ].join('\n= '),
      )(text.replaceAll(/^= (?:dns-listeners|weave-dns) .*\n/gm, ''), machine),
  },
  'failed start': {
    probe: withField(
      'unattached-container 0000000000a3 api stopped\n= failed-container 0000000000a3 always "network weave not found"',
    ),
  },
  'old socket of Docker': { probe: withField('docker-fault stale-socket'), endsWithRouter: true },
  'pruned network': { probe: withField('docker-fault no-network') },
  'old network': { probe: withField('plugin-subnet 10.50.0.0/16') },
  'pruned weavedb': { probe: withField('docker-fault no-data weave') },
  'lost exposure': {
    probe: withField('exposed 10.2.1.1/24\n= address 3: docker0 inet 172.17.0.1/16 scope global'),
  },
  'narrow exposure': {
    probe: withField('exposed 10.32.0.249/29\n= address 3: weave inet 10.32.0.249/29 scope global'),
  },
  'loss in a connection': { connection: replacing(/ 0\/60/, ' 12/60 5/40') },
  'filter in a container': { connection: replacing(/ open -/, ' lost yes') },
} as const satisfies Record<string, Defect>;

export type DefectName = keyof typeof defects;

/** The defects of each host, each with the router that ran when it began. */
const present = new WeakMap<Machine, Map<DefectName, unknown>>();

/** Returns the work that gives a host this defect. */
export const defect = (name: DefectName) => (machine: Machine) =>
  void present.set(machine, (present.get(machine) ?? new Map()).set(name, machine.host.weaver));

/** Returns the work that takes this defect from a host. On any other host it does nothing. */
export const mend = (name: DefectName) => (machine: Machine) => present.get(machine)?.delete(name) ?? false;

const veils = new WeakMap<Machine, Filter>();

/** Passes all that the probe prints on a host through a filter, after its defects. It replaces the one before. */
export const veil = (machine: Machine, filter: Filter): void => void veils.set(machine, filter);

/** A simulated host that shows its defects, and answers the test of a connection. */
export class DefectiveHost extends Host {
  #filter(kind: Exclude<keyof Defect, 'endsWithRouter'>, text: string): string {
    const { machine } = this;
    return [...(present.get(machine) ?? [])].reduce((sofar, [name, router]) => {
      const one: Defect = defects[name];
      return one.endsWithRouter && router !== machine.host.weaver
        ? sofar
        : (one[kind]?.(sofar, machine) ?? sofar);
    }, text);
  }

  override slowness() {
    return present.get(this.machine)?.has('high load') ? { factor: 3, startTime: 6000 } : undefined;
  }

  override report(): string | null {
    const text = super.report();
    return text && this.#filter('report', text);
  }

  override runEndpoint(...[command, say, exit]: Parameters<Host['runEndpoint']>) {
    return super.runEndpoint(command, (line) => say(this.#filter('traffic', line)), exit);
  }

  override async run(...given: Parameters<Host['run']>) {
    const [{ name, args }] = given;
    if (name !== 'connection') {
      const ended = await super.run(...given);
      if (!/^(?:probe|inspect)$/.test(name)) return ended;
      const stdout = this.#filter('probe', ended.stdout);
      return { ...ended, stdout: veils.get(this.machine)?.(stdout, this.machine) ?? stdout };
    }
    const [id = '', ...request] = args.slice(4);
    const pid = this.machine.host.containers.find((one) => one.id.startsWith(id))?.pid;
    const ended = await insideContainer(this.machine, [`${pid}`, ...request]);
    return { ...ended, stdout: this.#filter('connection', ended.stdout) };
  }
}
