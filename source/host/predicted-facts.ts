import { memoize } from '../base/memoize.ts';
import { Secret } from '../base/text/secret.ts';
import { directivesOf, inEffect } from './files/unit-directives.ts';
import { environmentFilesIn } from './files/unit-file.ts';
import type { FileState, HostFacts, Setup, UnitFacts } from './host-facts.ts';
import { known } from './host-fields.ts';
import { variablesIn, withListFile, withoutList } from './startup/read-setup.ts';
import { filesOf } from './startup/startup.ts';

// The facts of a host as a change would leave them. They have secrets in plain text, so only checks may read them.

/** Any digest: a predicted file is never written to. */
const DIGEST = '0'.repeat(64);

const isDropIn = ({ name }: FileState): boolean => name.endsWith('.conf');

/** The unit and its drop-ins, in the order in which systemd reads them. */
export const unitTexts = ({
  unitFile,
  setup,
}: HostFacts): readonly { readonly name: string; readonly text: string }[] =>
  [
    { name: unitFile.path, content: unitFile.content },
    ...(setup?.unitFiles ?? [])
      .filter(isDropIn)
      .toSorted((a, b) => a.name.replace(/.*\//, '').localeCompare(b.name.replace(/.*\//, ''))),
  ].flatMap(({ name, content }) => (content ? { name, text: content.reveal() } : []));

/** Reads the settings anew from the contents of the files. The lines of a script stay as the host told them. */
const reread = (facts: HostFacts, files: readonly FileState[]): HostFacts => {
  const [file = facts.file, ...otherFiles] = files.map((one) =>
    one.content
      ? {
          ...one,
          variable: '',
          peers: null,
          settings: variablesIn(one.content.reveal()),
          hidden: {},
          passwordDigest: null,
        }
      : withoutList(one),
  );
  const texts = unitTexts(facts);
  const { setup } = facts;
  if (!setup) return withListFile({ ...facts, file });
  const own = texts.flatMap(({ name, text }) => directivesOf(text, name));
  const scripts = setup.directives?.filter(({ key }) => key.startsWith('Script')) ?? [];
  const unit: Partial<Setup> = {
    directives: [...own, ...scripts],
    hidden: {},
    patterns: environmentFilesIn(texts.map(({ text }) => text).join('\n'), setup.unit, facts.hostname),
  };
  return withListFile({ ...facts, file, setup: { ...setup, otherFiles, ...(texts.length > 0 && unit) } });
};

/** The facts with all values as they are in the files. */
export const revealed = memoize((facts: HostFacts): HostFacts => reread(facts, filesOf(facts)));

const withContent = (file: FileState, text: string | null): FileState => ({
  ...file,
  state: text === null ? 'missing' : 'there',
  content: text === null ? null : new Secret(text),
  digest: text === null ? null : DIGEST,
  flaws: file.flaws.filter(({ kind }) => kind !== 'byte-order-mark'),
  peers: null,
  settings: {},
});

/** `text` is null if the file goes. */
export const withEnvironmentFile = (facts: HostFacts, name: string, text: string | null): HostFacts =>
  reread(
    facts,
    filesOf(facts).map((file) => (file.name === name ? withContent(file, text) : file)),
  );

export const withUnitState = (facts: HostFacts, change: Partial<UnitFacts>): HostFacts =>
  facts.unit.known ? { ...facts, unit: known({ ...facts.unit.value, ...change }) } : facts;

const reloaded = (facts: HostFacts): HostFacts => {
  const directives = inEffect(unitTexts(facts).flatMap(({ name, text }) => directivesOf(text, name)));
  const canBeEnabled = directives.some(({ key }) => /^(?:Wanted|Required)By$/.test(key));
  const wasEnabled = facts.unit.known && facts.unit.value.enabled === 'enabled';
  const enabled = !canBeEnabled ? 'static' : wasEnabled ? 'enabled' : 'disabled';
  return reread(withUnitState(facts, { load: 'loaded', enabled }), filesOf(facts));
};

export const withUnitFile = (facts: HostFacts, path: string, text: string): HostFacts =>
  reloaded({
    ...facts,
    unitFile: { ...facts.unitFile, path, content: new Secret(text), digest: DIGEST, unread: false },
  });

/** A drop-in, or another file of systemd. */
export const withUnitPart = (facts: HostFacts, name: string, text: string): HostFacts => {
  const { setup } = facts;
  const unitFiles =
    setup?.unitFiles.map((file) => (file.name === name ? withContent(file, text) : file)) ?? [];
  return reloaded({
    ...facts,
    unitFile: { ...facts.unitFile, unread: false },
    ...(setup && { setup: { ...setup, unitFiles } }),
  });
};
