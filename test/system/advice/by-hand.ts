import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Machine } from '../../../source/demo/machine/machine.ts';
import type { Finding } from '../../../source/findings/index.ts';
import { type DefectName, mend } from './defects.ts';
import { MUTE_LASTS, type Site } from './site.ts';

/** Work that no command can do, because it is outside the hosts or depends on the site. `says` is the advice that asks for it. */
type Work = {
  readonly name: string;
  readonly says: RegExp;
  readonly work: (site: Site, finding: Finding) => Promise<unknown>;
};

/** Does some work on each host that the finding is about. */
const onEach =
  (work: (machine: Machine, site: Site) => unknown): Work['work'] =>
  (site, { peers }) =>
    Promise.all(
      site.testbed.peers.filter(({ host }) => peers.includes(host.address)).map((one) => work(one, site)),
    );

/** Runs a cure from the demo's menu of faults. */
const cure = (verb: string) => onEach(({ host }, { faults }) => faults.run(`${verb} ${host.id}`));

const replaceIn = ({ files }: Machine, path: string, old: RegExp, text: string): void =>
  files.write(path, (files.read(path) ?? '').replace(old, text));

/** Returns the work that mends a defect on the hosts that a finding names. */
const mending = (name: string, says: RegExp, defect: DefectName): Work => ({
  name,
  says,
  work: onEach(mend(defect)),
});

const RANGE = /(?<=--ipalloc-range=)\S+/;

export const byHand: readonly Work[] = [
  { name: 'fix the network', says: /^Fix the network/, work: ({ faults }) => faults.run('heal') },
  { name: 'open UDP', says: /^Open 6783-6784\/udp/, work: cure('no-udp') },
  { name: 'open UDP 6784', says: /^Open UDP port 6784/, work: cure('no-vxlan') },
  { name: 'let large packets pass', says: /^Correct the MTU of the network/, work: cure('pass-large') },
  {
    name: 'install openvswitch',
    says: /^For fast datapath, see that modprobe openvswitch works/,
    work: onEach((machine) => {
      machine.host.defaultMtu = null;
      machine.reboot();
    }),
  },
  {
    name: 'put the range back',
    says: /^Set --ipalloc-range 10\.32\.0\.0\/12 there/,
    work: onEach((machine) => replaceIn(machine, hostPaths.environmentFile, RANGE, '10.32.0.0/12')),
  },
  {
    name: 'start with the same range',
    says: /^Start every peer with the same --ipalloc-range/,
    work: onEach(async (machine) => {
      replaceIn(machine, hostPaths.environmentFile, /--ipalloc-range=\S+ /, '');
      await machine.stop();
      await machine.start();
    }),
  },
  {
    name: 'add --no-restart',
    says: /^Add --no-restart after weave launch/,
    work: onEach((machine) => replaceIn(machine, hostPaths.unit, /weave launch/, '$& --no-restart')),
  },
  {
    name: 'give all the same Restart=',
    says: /give all units the same Restart=/,
    work: async ({ testbed }) => {
      for (const machine of testbed.peers)
        replaceIn(machine, hostPaths.unit, /(?:^Restart=.*\n)?(?=\[Install\])/m, 'Restart=always\n');
    },
  },
  {
    name: 'correct PEERS',
    says: /^Correct PEERS on \S+ by hand/,
    work: onEach((machine, { testbed }) => testbed.writeList(machine)),
  },
  {
    name: 'remove containers',
    says: /^Remove containers that are no longer needed/,
    work: async ({ testbed }) => {
      for (const { host } of testbed.peers) {
        host.containers.length = 0;
        host.weaver?.allocated.splice(0);
      }
    },
  },
  { name: 'mend SSH', says: /^Check the routes and the VPN/, work: ({ clock }) => clock.sleep(MUTE_LASTS) },
  mending('set the clock', /Fix time synchronization/, 'wrong clock'),
  mending('delete the route', /^Delete the route/, 'route into the range'),
  mending('switch iptables', /^Switch the host to iptables-legacy/, 'rules of an earlier weave'),
  mending('let the peers in', /^Let the peers in on h1: +iptables -I INPUT /, 'closed port'),
  mending('copy the script', /^Copy the weave script/, 'deleted weave script'),
  mending('make room', /^Free some space/, 'full /run'),
  mending('disable the other unit', /^Disable one of them/, 'second unit'),
  mending('restart Docker', /Otherwise restart Docker/, 'hung Docker'),
  mending('wait longer', /^To wait longer/, 'slow Docker'),
  mending('lower the load', /^Check load and memory/, 'high load'),
  mending('wait for the start', /^If this stays, read its log/, 'starting'),
  mending('correct the fixed address', /^Give each its own address/, 'address twice'),
  mending('create the container again', /^WeaveDNS listens on 172\.20\.0\.1/, 'name server gone'),
  mending('start the container', /docker start api$/, 'failed start'),
  mending('replace the network', /docker network rm weave\s+docker network create /, 'old network'),
  mending(
    'create the network',
    /^To create it again[\s\S]*docker network create --driver weavemesh/,
    'pruned network',
  ),
  mending('create weavedb', /docker create --name weavedb/, 'pruned weavedb'),
  mending('run after-start', /hooks\/after-start && rm -f \S+after-start-owed/, 'owed hook'),
  mending('expose the host', /weave expose 10\.2\.1\.1\/24\b/, 'lost exposure'),
  mending('hide the host', /weave hide net:10\.32\.0\.248\/29\b/, 'narrow exposure'),
  mending(
    'end the loss between two hosts',
    /^Look for packet loss or overload on both/,
    'loss in a connection',
  ),
  mending('end the packet loss', /^Look for packet loss/, 'packet loss'),
  mending('delete the redirection', /^Look for rules that redirect TCP/, 'TCP redirected'),
  mending('let ICMP pass', /check that ICMP .* passes/, 'pings dropped'),
  mending('open the filter of the container', /^A packet filter inside/, 'filter in a container'),
  { name: 'open TCP and UDP', says: /^Open 6783\/tcp/, work: ({ faults }) => faults.run('heal') },
  { name: 'open UDP for the new link', says: /^A new link .* open 6783-6784\/udp/, work: cure('no-udp') },
  {
    name: 'raise the limit',
    says: /^Give weave launch --conn-limit/,
    work: onEach(async (machine, { faults }) => {
      if (!mend('connection limit')(machine)) return;
      await faults.run('heal');
      await machine.stop();
      await machine.start();
    }),
  },
  { name: 'test again', says: /^Test again: /, work: (site) => site.testTraffic() },
  {
    name: 'wait for the change',
    says: /^(?:Wait until the change is finished|This is planned work)/,
    work: ({ clock }) => clock.sleep(120_000),
  },
  {
    name: 'use the right port',
    says: /^Check the port/,
    work: async (site, { because }) => {
      const [port] = /\d+(?=\.$)/.exec(because) ?? [];
      site.connection &&= { ...site.connection, to: site.connection.to.replace(/\d+$/, `${port}`) };
    },
  },
  {
    name: 'take it out of the config',
    says: /^Take it out of this config\.$/,
    work: async (site, { peers }) => {
      site.configured.splice(site.configured.indexOf(peers[0] ?? ''), 1);
      site.reopen();
    },
  },
];
