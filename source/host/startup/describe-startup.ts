import { displayPath, formatLocation } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { analyzeStartup } from './startup.ts';

type Row = readonly [name: string, text: string, tone?: 'warning'];

/** Returns the rows of a peer's page that say with which peers weave starts there, and where that list comes from. */
export const describeStartup = (facts: HostFacts): readonly Row[] => {
  const { list, peers } = analyzeStartup(facts);
  const listed: Row = ['PEERS', peers === null ? 'not known' : peers.join(' ') || 'not set'];
  switch (list.kind) {
    case 'file': {
      const path = displayPath(list.file.name);
      if (list.file.state !== 'there') return [['PEERS', `${path} is ${list.file.state}`, 'warning']];
      return facts.setup
        ? [listed, ['from', `${list.variable} in ${path}, by ${facts.setup.unit}`]]
        : [listed];
    }
    case 'unit':
      return [listed, ['from', formatLocation(list.place)]];
    case 'no-unit':
      return [listed, ['from', 'the arguments of the container']];
    case 'unclear':
      return [listed, ['from', `not understood: ${formatLocation(list.place)} ${list.why}`, 'warning']];
  }
};
