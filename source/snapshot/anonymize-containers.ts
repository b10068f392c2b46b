import { createNumbering } from '../base/text/numbering.ts';
import { NOT_TESTED, type TrafficTest } from '../cluster/traffic/traffic-test.ts';
import { rangesOverlap } from '../host/address.ts';
import type { Alias } from './pseudonyms.ts';

// Anonymises the container, firewall and traffic data of a snapshot. Most of it is from the probe, whose lines have a
// field name and words. An `Alias` maps a word to its replacement.

/** The chains of iptables, Docker and weave, which say nothing about a site. */
const USUAL_CHAIN =
  /^(?:FORWARD|INPUT|DOCKER(?:-USER|-FORWARD|-ISOLATION(?:-STAGE-[12])?)?|WEAVE(?:-EXPOSE|-NPC)?)$/;
/** The words of the probe about how a container is attached and restarted. */
const STATE_WORD =
  /^(?:proxy|attach|plugin|ok|no|always|unless-stopped|on-failure|running|starting|created|stopped|stale-socket|no-network|no-data|(?:down|off-bridge):vethw\w{1,10})$/;

/** Match an address without its prefix length, and a DNS name without weave's domain. Those two endings stay. */
const BEFORE_PREFIX_LENGTH = /^.*?(?=(?:\/\d{1,2})?$)/s;
const BEFORE_WEAVE_DOMAIN = /^.*?(?=(?:\.weave\.local)?$)/s;

/**
 * Returns a function that anonymises a line of the probe about containers or the firewall, and returns null for any
 * other field. Addresses stay if they are in one of weave's `ranges`, so that their owner can still be found.
 */
export const createContainerAnonymizer = (alias: Alias, ranges: readonly string[]) => {
  const numberOf = createNumbering();
  /** Replaces a container id by a serial number that looks like a short id. */
  const id: Alias = (word) => `c${numberOf(word.slice(0, 12)).toString(16).padStart(11, '0')}`;
  /** Keeps a known state, and hides any other word. */
  const state: Alias = (word) => (STATE_WORD.test(word) ? word : '?');
  /** Applies a replacer to a comma-separated list. The probe prints `-` for an empty list, and `?` if it is unknown. */
  const forEachInList =
    (replace: Alias): Alias =>
    (list) =>
      list === '-' || list === '?' ? list : list.split(',').map(replace).join(',');
  const addresses = forEachInList((word) => {
    const ip = word.replace(/\/\d{1,2}$/, '');
    const isInWeaveRange = ranges.some((range) => rangesOverlap(ip, range));
    return isInWeaveRange ? word : word.replace(BEFORE_PREFIX_LENGTH, alias);
  });
  const dnsNames = forEachInList((word) => word.replace(BEFORE_WEAVE_DOMAIN, alias));
  /** Anonymises each word by the replacer at its position. Further words are dropped. */
  const columns = (words: readonly string[], replacers: readonly Alias[]): string => {
    const replaced: string[] = [];
    for (const [index, replace] of replacers.entries()) {
      const word = words[index];
      if (word !== undefined) replaced.push(replace(word));
    }
    return replaced.join(' ');
  };

  /** Anonymises the chain in a firewall verdict of the form `rule CHAIN NUMBER TARGET`. */
  const verdict = (words: readonly string[]): string =>
    words
      .map((word, at) => (words[at - 1] === 'rule' && !USUAL_CHAIN.test(word) ? alias(word) : word))
      .join(' ');

  return (field: string, words: readonly string[]): string | null => {
    switch (field) {
      case 'attached-container':
        // Id, name, attach method, link state, restart policy, addresses, DNS names, removed DNS names.
        return columns(words, [id, alias, state, state, state, addresses, dnsNames, dnsNames]);
      case 'unlinked-container':
        return columns(words, [id, alias, addresses]);
      case 'unattached-container':
        return columns(words, [id, alias, state]);
      case 'failed-container':
        return columns(words, [id, state]);
      case 'docker-fault':
        return columns(words, [state, () => 'weave']);
      case 'new-containers':
      case 'unallocated-containers':
      case 'unlinked-confirmed':
      case 'other-containers':
      case 'stopped-containers':
        return words.map(id).join(' ');
      case 'firewall':
      case 'firewall-drops-link':
        return verdict(words);
      case 'firewall-drops-dns':
        // The first word is the name of Docker's bridge.
        return verdict(words.map((word, at) => (at === 0 && word !== 'docker0' ? alias(word) : word)));
      case 'firewall-unjudged':
        // `KIND FAMILY TABLE`: only the table's name may identify a site.
        return words.map((word, at) => (at === 2 ? alias(word) : word)).join(' ');
      case 'foreign-name':
        return columns(words, [
          (owner) => (owner.startsWith('weave:') ? owner : id(owner)),
          addresses,
          dnsNames,
        ]);
      case 'exposed':
        return columns(words, [addresses]);
      default:
        return null;
    }
  };
};

/** The reasons for an untested host that are fixed texts, and so name nobody. Null means that it was tested. */
const NAMELESS_REASONS = [null, ...Object.values(NOT_TESTED)];

/**
 * Replaces the hosts of a traffic test with their pseudonyms, and drops what may identify a site: the firewall
 * rules that were found (`search`), and reasons in free text.
 */
export const anonymizeTraffic = (alias: Alias, test: TrafficTest): TrafficTest => ({
  ...test,
  hosts: test.hosts.map(({ id, notTested, search: _, ...host }) => ({
    ...host,
    id: alias(id),
    notTested: NAMELESS_REASONS.includes(notTested) ? notTested : 'its end of the test did not run',
  })),
  failedBefore: test.failedBefore?.map(alias),
  pairs: test.pairs.map((pair) => ({ ...pair, from: alias(pair.from), to: alias(pair.to) })),
});
