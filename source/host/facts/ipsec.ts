import { isIpv4 } from '../address.ts';
import { parseYesNo, splitFirstWord } from '../probe-fields.ts';
import { allOf, columns, keep, pseudonym } from './disguise.ts';
import { defineFact } from './fact.ts';
import { knownFact } from './known.ts';

// Fast datapath encrypts by the kernel's IPsec, which takes the packets that weave's rules in iptables have marked.

const IPSEC_STATES = [
  'whole',
  'unmarked', // Nothing marks the packets to the peer, so they leave unencrypted.
  'bypassed', // The same, because a rule of the site accepts them first.
  'unrecognized', // Nothing marks the encrypted packets from the peer, so they are dropped.
  'unguarded', // Nothing drops unencrypted packets from the peer.
  'unset', // The link uses sleeve and has no rules, although weave's chains are in order.
] as const;
export type IpsecState = (typeof IPSEC_STATES)[number];

/**
 * The state of the rules for each link that weave called encrypted at the reading, by the address of its other end.
 * Null if the probe has not looked, as on a host without a password.
 */
export const ipsec = defineFact<ReadonlyMap<string, IpsecState> | null>({
  subject: 'encryption',
  readWhen: 'weave-runs',
  fields: { 'firewall-ipsec': keep, 'firewall-ipsec-link': columns(keep, pseudonym) },
  example: [],
  read: (fields) => {
    if (fields.first('firewall-ipsec') !== 'yes') return fields.unknown('firewall-ipsec');
    const links = fields.all('firewall-ipsec-link').flatMap((line) => {
      const [word, address] = splitFirstWord(line);
      const state = IPSEC_STATES.find((known) => known === word);
      return state && isIpv4(address) ? [[address, state] as const] : [];
    });
    return knownFact(new Map(links));
  },
  ifSilent: () => knownFact(null),
});

const IPSEC_MODULES = ['xfrm_user', 'esp4'] as const;
const FIELD_OF = { xfrm_user: 'module-xfrm-user', esp4: 'module-esp' } as const;

/** The modules for IPsec that the kernel can't load. Polling reads them, too, where a link is `unset`. */
export const missingIpsecModules = defineFact<readonly (typeof IPSEC_MODULES)[number][]>({
  subject: 'modules',
  readWhen: 'starts',
  fields: allOf(Object.values(FIELD_OF).join(' '), keep),
  example: ['module-esp yes', 'module-xfrm-user yes'],
  read: (fields) => {
    const has = (name: keyof typeof FIELD_OF) => parseYesNo(fields.first(FIELD_OF[name]));
    const unknown = IPSEC_MODULES.find((name) => has(name) === null);
    return unknown
      ? fields.unknown(FIELD_OF[unknown])
      : knownFact(IPSEC_MODULES.filter((name) => !has(name)));
  },
});
