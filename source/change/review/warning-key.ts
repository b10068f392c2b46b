import type { Part } from '../../base/text/message.ts';
import { render } from '../../base/text/render.ts';
import type { PlanContent } from './plan-schema.ts';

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
 * Returns what is equal for warnings that say the same. That of "h2 h1 can't reach port 6783" is
 * `[["h1","h2"]," can't reach port 6783"]`, with addresses in place of h1 and h2.
 */
export const warningKey = ({ text, parts = [text] }: Check): string => JSON.stringify(withHostLists(parts));
