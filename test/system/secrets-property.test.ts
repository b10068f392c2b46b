import { existsSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Secret } from '../../source/base/text/secret.ts';
import { redactedOutput } from '../../source/change/history/entries.ts';
import { seededRandom } from '../../source/demo/world/random.ts';
import { fileDiff } from '../../source/host/files/file-diff.ts';
import { type FilePart, redactEnvironmentFile } from '../../source/host/files/redaction.ts';
import { redactUnit } from '../../source/host/files/unit-redaction.ts';
import { revealInput } from '../../source/remote/command.ts';
import { readHostCommand } from '../../source/remote/read-host.ts';
import { inventoryPeer } from '../support/cluster/inventory-peer.ts';
import { LINES, leaksIn, type Planted, plantIn, SECRET_SEED } from '../support/shell/planted-secrets.ts';
import { stubHost } from '../support/shell/stub-host.ts';

// Every position of every kind of line, at the three places where text of a host is let through. `test/system/secrets.test.ts`
// follows a sample of these lines to the screens, logs, tickets and snapshots.

const random = seededRandom(SECRET_SEED);
const environment = random.shuffle(plantIn([...LINES.environment, ...LINES.list], random));
const unit = random.shuffle(plantIn([...LINES.unit, ...LINES.launch], random));

const textOf = (planted: readonly Planted[], before = '') =>
  planted.map(({ line }) => `${before}${line}\n\n`).join('');

/** All that a host with these lines answers to a look, and all that it looks up in DNS. */
const look = (
  awk: string,
  variables: readonly Planted[],
  directives: readonly Planted[],
  edit = (script: string) => script,
) => {
  const host = stubHost({
    awk: `exec ${awk} "$@"`,
    systemctl: 'echo LoadState=loaded; echo FragmentPath={}/unit',
    getent: 'exit 2',
  });
  onTestFinished(host.remove);
  host.write('unit', textOf(directives, '[Service]\n'));
  const peer = inventoryPeer({ environmentFile: host.write('env', textOf(variables)) });
  const command = readHostCommand(peer, '');
  const { stdout } = host.run({
    ...command,
    script: edit(command.script),
    input: new Secret(edit(revealInput(command))),
  });
  expect(stdout).toMatch(/^= unit-line /m);
  expect(stdout).toMatch(/^= environment /m);
  return stdout;
};

/** A host reads 64 KiB of a file. */
const PARTS = 3;
const partOf = (planted: readonly Planted[], part: number) => planted.filter((_, at) => at % PARTS === part);

const diffs = (planted: readonly Planted[], partsOf: (text: string) => readonly FilePart[]) =>
  planted.map(({ line }) => JSON.stringify(fileDiff([], partsOf(`${line}\n`))));

describe(`a secret at any position of a line (seed ${SECRET_SEED})`, () => {
  it.each(['/usr/bin/awk', '/usr/bin/busybox awk'].filter((awk) => existsSync(awk.replace(/ .*/, ''))))(
    'stays on a host with %s',
    (awk) => {
      const answers = Array.from({ length: PARTS }, (_, part) =>
        look(awk, partOf(environment, part), partOf(unit, part)),
      );
      expect(leaksIn({ answers }, [...environment, ...unit])).toEqual([]);
    },
  );

  it('is in no diff', () => {
    const places = { file: diffs(environment, redactEnvironmentFile), unit: diffs(unit, redactUnit) };
    expect(leaksIn(places, [...environment, ...unit])).toEqual([]);
  });

  it('is not kept of what a command prints', () => {
    const planted = [...plantIn(LINES.output, random), ...environment];
    const output = planted.flatMap(({ line }) =>
      redactedOutput({ kind: 'exited', code: 1, stdout: '', stderr: line, took: 0 }),
    );
    expect(leaksIn({ output }, planted)).toEqual([]);
  });
});

describe('the search finds a planted leak', () => {
  it.each([
    ['of values', 'shown_value = "(removed)"', 'shown_value = value'],
    ['of names', 'name = key = name_alias(key)', 'name = key'],
    ['of arguments', 'removed_words = removed_words " " word', 'return word'],
  ])('in the host script: %s', (_, right, wrong) => {
    const edit = (script: string) => script.replace(right, wrong);
    const answers = [look('/usr/bin/awk', partOf(environment, 0), partOf(unit, 0), edit)];
    expect(leaksIn({ answers }, environment)).not.toEqual([]);
  });

  it('in a diff that shows comments', () => {
    const leaky = (text: string) =>
      redactUnit(text).map((part) => (part.sets === null ? { ...part, shown: part.text } : part));
    expect(leaksIn({ unit: diffs(unit, leaky) }, unit)).not.toEqual([]);
  });
});
