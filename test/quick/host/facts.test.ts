import { describe, expect, it } from 'vitest';
import { EXTRAS } from '../../../source/host/facts/extras.ts';
import { isPolled, readFact } from '../../../source/host/facts/fact.ts';
import { gapIn, isFailedReading } from '../../../source/host/facts/fact-gaps.ts';
import { allFacts, factTable } from '../../../source/host/facts/table.ts';
import { gapsInFacts } from '../../../source/host/gaps.ts';
import { ProbeFields } from '../../../source/host/probe-fields.ts';
import { withReusedParts } from '../../../source/host/reused-facts.ts';
import { scripts } from '../../../source/remote/scripts.ts';
import { allFields, createFactAnonymizer } from '../../../source/snapshot/anonymize-facts.ts';
import { rewriteFacts } from '../../../source/snapshot/answers.ts';
import { ASKED_NOW, withoutUnaskedFacts } from '../../../source/snapshot/migrate.ts';
import { createAlias, createContainerAlias } from '../../../source/snapshot/pseudonyms.ts';
import { exampleLines } from '../../support/cluster/example-facts.ts';
import { hostFacts } from '../../support/cluster/host-facts.ts';

// What docs/development/extending.md asks of a new fact. test/smoke/facts.test.ts runs the probe.

const printedFields = [
  ...scripts.probeExtended.matchAll(
    /\bemit(?:_\w+)? ([a-z]+(?:-[a-z]+)*)(?= )|"[=!] ([a-z]+(?:-[a-z]+)*)[ "]/g,
  ),
]
  // The other functions that begin with `emit_` take no field.
  .filter(([call]) => !/^emit_(?!unknown|exact|error|secret|first_line|module)/.test(call))
  .map(([, emitted, printed]) => emitted ?? printed ?? '')
  // These never get as far as the facts.
  .filter((field) => withReusedParts(`= ${field} part\n`, new Map()) !== '');

it('every field that the probe prints is declared', () => {
  const undeclared = [...new Set(printedFields)].filter((field) => !(field in allFields()));
  expect(
    undeclared,
    'Add these to the `fields` of a fact in source/host/facts, and that fact to `factTable` in table.ts there',
  ).toEqual([]);
});

it('no field belongs to two facts, and no extra contains another', () => {
  const fields = allFacts.flatMap(([, fact]) => Object.keys(fact.fields));
  expect(fields.filter((field, at) => fields.indexOf(field) !== at)).toEqual([]);
  expect(EXTRAS.filter((one) => EXTRAS.some((other) => other !== one && other.includes(one)))).toEqual([]);
});

describe.each(allFacts)('the fact %s', (name, fact) => {
  const [firstField = ''] = Object.keys(fact.fields);
  const readLines = (lines: readonly string[]) =>
    hostFacts({ [name]: readFact(fact, new ProbeFields(lines)) });

  it('is printed by the probe', () => {
    expect(
      Object.keys(fact.fields).some((field) => printedFields.includes(field)),
      `No script in source/remote/scripts/probe prints it. Add a function with: emit ${firstField} TEXT`,
    ).toBe(true);
  });

  it('is known from its example', () => {
    const foreign = fact.example.filter((line) => !((line.split(' ')[0] ?? '') in fact.fields));
    expect(foreign, 'Add the fields of these lines to its `fields`').toEqual([]);
    expect(gapIn(readLines(exampleLines(fact)), name), 'Its `read` must understand its `example`').toBeNull();
  });

  it('is a gap if the probe reports a failure, whatever else it has printed', () => {
    const facts = readLines([...exampleLines(fact), `! ${firstField} failed a program`]);
    expect(gapIn(facts, name)).toMatchObject({ subject: fact.subject, cause: 'failed' });
  });

  it('is no gap in a snapshot that is older than the fact', () => {
    const older = ASKED_NOW.filter((key) => key !== firstField);
    expect(gapIn(withoutUnaskedFacts(readLines([]), older), name)).toBeNull();
  });

  if (isPolled(fact))
    it('is no failed reading in an anonymous snapshot', () => {
      const pseudonyms = { alias: createAlias(new Set()), containerId: createContainerAlias(), ranges: [] };
      const disguised = rewriteFacts(exampleLines(fact), createFactAnonymizer(pseudonyms, []));
      const gap = gapIn(readLines([...disguised, '= routes-known yes']), name);
      expect(
        gap !== null && isFailedReading(gap),
        'Give its `fields` a disguise that `read` understands, such as `keep` or `pseudonym`',
      ).toBe(false);
    });
});

it.each([
  ['an empty field', ['= systemd '], false],
  ['a field with a value', ['= systemd 252'], true],
])('a parser that believes anything is not asked about %s', (_, lines, known) => {
  const credulous = { ...factTable.systemd, read: () => ({ known: true, value: 1 }) as const };
  expect(readFact(credulous, new ProbeFields(lines)).known).toBe(known);
});

it('a snapshot without a list of facts keeps the gaps of what its release has asked', () => {
  const facts = hostFacts({ routes: readFact(factTable.routes, new ProbeFields([])) });
  const subjects = gapsInFacts(withoutUnaskedFacts(facts), null).map(({ subject }) => subject);
  expect(subjects).toContain('routes');
});

it('a failed reading is not hidden by a milder gap in the same subject', () => {
  const facts = hostFacts({
    container: { known: true, value: { status: 'exited', exitCode: 0, restartPolicy: 'no' } },
    docker: { known: false, because: 'it is missing', reason: 'no-tool' },
    leftovers: { known: false, because: 'docker failed', reason: 'failed' },
  });
  expect(gapsInFacts(facts, null).filter(({ subject }) => subject === 'docker')).toMatchObject([
    { cause: 'failed' },
  ]);
});

it('a snapshot keeps the conntrack table that its release has read without listing it', () => {
  const older = ASKED_NOW.filter((key) => key !== 'conntrack');
  expect(withoutUnaskedFacts(hostFacts(), older).conntrack.known).toBe(true);
});
