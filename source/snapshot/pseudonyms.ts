import { createNumbering } from '../base/text/numbering.ts';
import { REDACTED } from '../base/text/secret.ts';
import { isIpv4 } from '../host/address.ts';
import type { Alias } from '../host/facts/disguise.ts';
import { displayPath } from '../host/files/unit-directives.ts';

/** Matches the name of a weave peer, which looks like a MAC address. */
export const PEER_NAME = /(?:[0-9a-f]{2}:){5}[0-9a-f]{2}/;
const IS_PEER_NAME = new RegExp(`^${PEER_NAME.source}$`);
const HOST_WITH_PORT = /^([^:]+|\[.*\])(:\d+)$/;
const IN_BRACKETS = /^\[.*\]$/;
const IPV6 = /^[0-9a-f]*:[0-9a-f:]+$/i;

/** Words that are the same at every site. */
const KEPT_WORDS = ['', '-', REDACTED, 'localhost', '0.0.0.0', '127.0.0.1', '127.0.1.1'];
/** Paths that say nothing about a site. */
const USUAL_PATH =
  /^\/(?:etc\/(?:(?:sysconfig|default)\/weave|weave\.(?:env|conf)|systemd\/system\/weave\.service)|(?:usr\/(?:local\/)?|opt\/)?bin\/(?:weave|docker|env|sh|bash))$/;

const twoBytes = (number: number) => [number >> 8, number & 255];
const toHex = (byte: number) => byte.toString(16).padStart(2, '0');

/** Returns the pseudonym of a path, or the path itself if it is a usual one. */
const aliasPath = (word: string, labelNumber: (label: string) => number): string => {
  const path = displayPath(word);
  return USUAL_PATH.test(path) ? path : `/etc/n${labelNumber(path)}`;
};

/**
 * Returns a function that replaces a word by a serial number in the same form, and adds the word to `seen`:
 *
 *     10.0.0.11:6783      198.18.0.1:6783
 *     7a:c4:8b:a1:e6:ad   02:00:00:00:00:01
 *     web1.example.com    n1.n2.n3
 *     web1                n1
 *     /srv/acme/env       /etc/n4
 */
export const createAlias = (seen: Set<string>): Alias => {
  const addressNumber = createNumbering();
  const peerNumber = createNumbering();
  const labelNumber = createNumbering();
  const alias: Alias = (word) => {
    if (KEPT_WORDS.includes(word)) return word;
    seen.add(word);
    const [, host, port] = HOST_WITH_PORT.exec(word) ?? [];
    if (host !== undefined) return `${alias(host)}${port}`;
    if (IN_BRACKETS.test(word)) return `[${alias(word.slice(1, -1))}]`;
    if (isIpv4(word)) return [198, 18, ...twoBytes(addressNumber(word))].join('.');
    if (IS_PEER_NAME.test(word)) return [2, 0, 0, 0, ...twoBytes(peerNumber(word))].map(toHex).join(':');
    if (IPV6.test(word)) return `2001:db8::${addressNumber(word)}`;
    if (word.startsWith('/')) return aliasPath(word, labelNumber);
    // Names are replaced label by label, so that a short name still matches its full name.
    return word.replace(/[^.@]+/g, (label) => `n${labelNumber(label.toLowerCase())}`);
  };
  return alias;
};

/** Returns a function that replaces a container's id by a serial number that looks like a short id. */
export const createContainerAlias = (): Alias => {
  const numberOf = createNumbering();
  return (word) => `c${numberOf(word.slice(0, 12)).toString(16).padStart(11, '0')}`;
};
