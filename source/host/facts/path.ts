import { readBridge, readConntrack, readFirewall } from '../bridge-facts.ts';
import { type ProbeFields, parseYesNo } from '../probe-fields.ts';
import { allOf, type Disguise, drop, keep } from './disguise.ts';
import { whyNoContainer } from './docker.ts';
import { defineFact } from './fact.ts';
import { knownIfParsed, UNREPORTED } from './known.ts';

// What the packets of containers pass on a host. `PathDetails` has the further fields of the bridge and the firewall.

/** The chains of iptables, Docker and weave, which say nothing about a site. */
const USUAL_CHAIN =
  /^(?:FORWARD|INPUT|DOCKER(?:-USER|-FORWARD|-ISOLATION(?:-STAGE-[12])?)?|WEAVE(?:-EXPOSE|-NPC)?)$/;

/** Disguises the words of a line that `isOwn` takes for names that a site has chosen. */
const wordsWhere =
  (isOwn: (word: string, at: number, words: readonly string[]) => boolean): Disguise =>
  (text, { alias }) =>
    text
      .split(/\s+/)
      .map((word, at, words) => (isOwn(word, at, words) ? alias(word) : word))
      .join(' ');

/** A verdict has the form `rule CHAIN NUMBER TARGET`. */
const isOwnChain = (word: string, at: number, words: readonly string[]): boolean =>
  words[at - 1] === 'rule' && !USUAL_CHAIN.test(word);

export const bridge = defineFact({
  subject: 'bridge',
  readWhen: 'weave-runs',
  fields: {
    ...allOf('bridge bridge-kind router-link vxlan-down', keep),
    ...allOf('sleeve-since macs-known container-mac', drop),
  },
  example: ['bridge up 65535'],
  read: readBridge,
});

/** What the FORWARD chain does with a new connection between two containers. */
export const firewall = defineFact({
  subject: 'firewall',
  readWhen: 'weave-runs',
  fields: {
    ...allOf('firewall firewall-drops-link', wordsWhere(isOwnChain)),
    ...allOf('firewall-digest firewall-ufw firewall-firewalld firewall-other', keep),
    ...allOf('firewall-lacks-docker firewall-misprints firewall-needs', keep),
    'firewall-dns-address': drop,
    // The first word is the name of Docker's bridge.
    'firewall-drops-dns': wordsWhere((word, at, words) =>
      at === 0 ? word !== 'docker0' : isOwnChain(word, at, words),
    ),
    // `KIND FAMILY TABLE`
    'firewall-unjudged': wordsWhere((_, at) => at === 2),
  },
  example: ['firewall accepts'],
  read: readFirewall,
  ifSilent: (fields) => whyNoContainer(fields) ?? UNREPORTED,
  program: 'iptables',
});

export const conntrack = defineFact({
  subject: 'conntrack',
  readWhen: 'weave-runs',
  fields: { conntrack: keep },
  example: ['conntrack 112 262144'],
  read: readConntrack,
});

/** Whether an earlier weave has left its bridge. A change always reads that. */
export const leftBridge = defineFact({
  subject: 'bridge',
  readWhen: 'weave-stopped',
  fields: { 'left-bridge': keep },
  example: ['left-bridge yes'],
  read: (fields) => knownIfParsed(parseYesNo(fields.first('left-bridge'))),
});

/** Whether the kernel can have a fast datapath. With `deleted`, an update has taken its modules, and a reboot helps. */
export const openvswitch = defineFact<boolean | 'deleted'>({
  subject: 'bridge',
  readWhen: 'starts',
  fields: { openvswitch: keep },
  example: ['openvswitch yes'],
  read: (fields) => {
    const answer = fields.first('openvswitch');
    return knownIfParsed(answer === 'deleted' ? answer : parseYesNo(answer));
  },
});

/** The backend of the host's own iptables. */
export type Iptables = {
  readonly backend: 'nft' | 'legacy';
  /** Set for nft, if it is not known to forward the packets of containers without weave's own rules. */
  readonly needsWeaveRules?: true;
};

/** Reads `iptables -V`. Versions before 1.8 are legacy, and don't say so. */
function readIptables(fields: ProbeFields): Iptables | null {
  const output = fields.first('iptables') ?? '';
  if (!output.includes('nf_tables')) return /v\d/.test(output) ? { backend: 'legacy' } : null;
  return { backend: 'nft', ...(fields.first('needs-weave-rules') === 'yes' && { needsWeaveRules: true }) };
}

/** It is also read for `upgrade`. */
export const iptables = defineFact({
  subject: 'firewall',
  readWhen: 'starts',
  fields: allOf('iptables needs-weave-rules', drop),
  example: ['iptables iptables v1.8.9 (nf_tables)'],
  read: (fields) => knownIfParsed(readIptables(fields)),
});
