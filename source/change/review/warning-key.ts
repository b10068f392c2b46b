import { type Part, partsOf } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import { readLoggedText } from '../history/logged-text.ts';
import type { PlanContent } from './plan-schema.ts';

// Before a reviewed plan is applied, its warnings are compared with those of a new plan. Their texts may differ
// although they say the same: the hosts may be in another order, or another release may have reworded them. So they are
// compared by a key. The key of "h2 h1 can't reach port 6783" is, with addresses in place of h1 and h2:
//   within one release   [["h1","h2"]," can't reach port 6783"]
//   between releases     [["h1","h2"],"6783"]

type Check = PlanContent['checks'][number];

/** Returns the parts with each list of hosts as one sorted item, since every config has its own order of hosts. */
const withHostLists = (parts: readonly Part[]): readonly (string | string[])[] => {
  const items: (string | string[])[] = [];
  for (const part of parts) {
    const last = items.at(-1);
    if (typeof part !== 'string' && part.kind === 'host') {
      if (Array.isArray(last)) last.push(part.address);
      else items.push([part.address]);
    } else if (part !== ' ' && part !== ', ') items.push(render({ parts: [part] }));
  }
  return items.map((item) => (Array.isArray(item) ? item.sort() : item));
};

/**
 * Returns the words of a text that no rewording changes: numbers, addresses, paths, options and the names of
 * variables.
 */
const valuesIn = (text: string): readonly string[] =>
  text
    .split(/[\s,;()"]+/)
    .filter((word) => /[\d/_]|^--/.test(word))
    .map((word) => word.replace(/[.:]$/, ''));

/**
 * Returns the function that gives equal keys to warnings that say the same. Another release may have other
 * words for a warning, so then only its hosts and values count. A plan of 0.3.0 has only texts, so the hosts
 * are then found in those of both plans.
 */
export const createWarningKey = (reviewed: PlanContent, isSameRelease: boolean) => {
  const hasParts = reviewed.checks.every(({ level, parts }) => level !== 'warn' || parts);
  // `readLoggedText` finds these addresses in a plain text. Each is mapped to itself, so that no host is renamed.
  const addresses = new Map(reviewed.hosts.map(({ address }) => [address, address]));
  return ({ text, parts }: Check): string => {
    const items = withHostLists(
      hasParts && parts ? parts : partsOf(readLoggedText(addresses, text.slice(0, 10_000))),
    );
    if (isSameRelease) return JSON.stringify(items);
    return JSON.stringify(
      items.flatMap<string | string[]>((item) => (Array.isArray(item) ? [item] : valuesIn(item))),
    );
  };
};
