import { type Fact, readFact } from '../../../source/host/facts/fact.ts';
import { allFacts, type DeclaredFacts } from '../../../source/host/facts/table.ts';
import { ProbeFields } from '../../../source/host/probe-fields.ts';

/** Returns the example of a fact as the probe prints it. */
export const exampleLines = ({ example }: Fact<unknown>): readonly string[] =>
  example.map((line) => `= ${line}`);

export const exampleFacts = Object.fromEntries(
  allFacts.map(([name, fact]) => [name, readFact(fact, new ProbeFields(exampleLines(fact)))]),
) as DeclaredFacts;
