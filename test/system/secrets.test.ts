import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Secret } from '../../source/base/text/secret.ts';
import { commandSections } from '../../source/change/describe/commands.ts';
import { describeChange } from '../../source/change/describe/describe.ts';
import { documentedUnit } from '../../source/demo/machine/files.ts';
import { seededRandom } from '../../source/demo/world/random.ts';
import type { ChangeRequest } from '../../source/session/change/model.ts';
import { createQuestions, type Questions } from '../../source/ssh/login/questions.ts';
import { drive } from '../support/change/change-driver.ts';
import { fileOn, folderOn, type Site } from '../support/change/change-site.ts';
import { unitPlace } from '../support/change/change-state.ts';
import { begin, changeTest } from '../support/change/change-test.ts';
import { rootOf } from '../support/demo/demo-root.ts';
import { runCli } from '../support/program/cli.ts';
import { fullOnly } from '../support/runner/depth.ts';
import { openScreen } from '../support/screens/screen.ts';
import { LINES, leaksIn, plantIn, SECRET_SEED } from '../support/shell/planted-secrets.ts';
import { sudoWithPassword } from '../support/shell/sudo.ts';

/** What may be nowhere but in the files of the hosts: whole words, so that a piece of one is found, too. */
const needles = [
  'horse-battery',
  'staple-one',
  'wrong-zebra',
  'pw-ostrich',
  'continued-lynx',
  'aG9yc2Utc3RhcGxlLTQy',
  'url-walrus',
  'option-badger',
  'remark-gecko',
  'unit-heron',
  'exec-marmot',
  'typed-falcon',
] as const;

const password = (word: string): string => `WEAVE_PASSWORD='${word} "at $(x) #1 staple-one'\n`;
/** Secrets under names that do not tell, in all the ways to write one. */
const others = [
  '# remark-gecko',
  'WEAVE_PW="pw-ostrich"',
  'LONG="first \\',
  '  continued-lynx"',
  'BLOB=aG9yc2Utc3RhcGxlLTQy',
  'PROXY=http://ann:url-walrus@10.0.0.9/',
  'OPTS="-p option-badger"',
  'CHECKPOINT_DISABLE=1',
  '',
].join('\n');
const unit = documentedUnit.replace(
  '[Install]',
  'Environment="API_KEY=unit-heron" WEAVE_MTU=1350\nExecStartPost=-/bin/true --password exec-marmot\n[Install]',
);

const { openSite, openConsole } = changeTest();

const filePlaces = ['etc/sysconfig', 'etc/systemd/system'] as const;

/** Where the programs of all hosts lie. */
const programsOf = ({ demo }: Site): string => join(rootOf(demo, demo.peers[0]?.address ?? ''), '../../bin');

/** From now on sudo wants a password on all hosts, and the config says so. */
const wantPassword = (at: Site): void => {
  writeFileSync(join(programsOf(at), 'password'), 'typed-falcon');
  sudoWithPassword(programsOf(at));
  const { configFile } = at.demo;
  const text = readFileSync(configFile, 'utf8');
  writeFileSync(configFile, text.replace('"passwordless"', '"prompt"'));
};

/** One site with a console, and all that could be seen of it. */
const opened = async (
  scenario: 'fresh-hosts' | 'returned-peer' | 'healthy',
  questions?: Questions,
  prepare = (_: Site) => {},
) => {
  const at = await openSite({ scenario, peers: scenario === 'fresh-hosts' ? 4 : 3, user: 'ops' });
  prepare(at);
  if (questions !== undefined) wantPassword(at);
  const state = join(at.folder, 'state');
  const journal = join(state, 'weave-console/journal');
  mkdirSync(journal, { recursive: true });
  const console = openConsole('anna', { journal, questions });
  const { service } = console;
  // sudo asks when somebody first looks at the lock.
  if (questions !== undefined) await expect.poll(async () => (await service.lock()).kind).toBe('free');
  const hosts = [...at.demo.peers, ...at.demo.spares].map(({ address }) => address);
  const shown: string[] = [];
  /** What people see of a change, without what the program knows. */
  const seen: string[] = [];
  /** A weak password can be guessed from one of these. */
  const digests = new Set<string>();
  const files = () =>
    hosts.flatMap((host) =>
      filePlaces.flatMap((place) =>
        folderOn(at, host, place)
          .filter((name) => name.includes('weave'))
          .map((name) => ({ host, path: join(rootOf(at.demo, host), place, name) })),
      ),
    );
  const sum = () => {
    for (const { path } of files())
      if (statSync(path).isFile()) digests.add(createHash('sha256').update(readFileSync(path)).digest('hex'));
  };
  at.onCommand.add(sum);
  const change = async (request: ChangeRequest, { copiesModel = true, overrides = [] as string[] } = {}) => {
    const maintenance = await begin(console, request);
    maintenance.subscribe(() => {
      const model = maintenance.snapshot();
      if (copiesModel)
        shown.push(
          JSON.stringify(model, (_, one: unknown) => {
            if (one instanceof Map) return [...one];
            return typeof one === 'bigint' ? String(one) : one;
          }),
        );
      const painted = [describeChange(model.run, model.steps, model.now, model), commandSections(model.run)];
      seen.push(JSON.stringify([model.log, painted, model.output, model.steps]));
    });
    const driven = await drive(maintenance, { expects: ['*'], overrides });
    expect(driven).toMatchObject({ how: 'finished' });
    // The next change begins when this one has given its lock back.
    await maintenance.ended;
  };
  const cli = async (...args: readonly string[]): Promise<string> => {
    const config = args[0] === 'history' ? [] : ['--config', at.demo.configFile];
    const { stdout, stderr } = await runCli([...args, ...config], { XDG_STATE_HOME: state });
    expect(stdout).not.toBe('');
    return `${stdout}${stderr}`;
  };
  /** Everything that left a file for a screen, a line, a record or a journal. */
  const told = async (plans: readonly (readonly string[])[]) => {
    sum();
    const journals = readdirSync(journal).map((name) => readFileSync(join(journal, name), 'utf8'));
    const records = hosts.flatMap((host) =>
      folderOn(at, host, 'var/lib/weave-console').map((name) =>
        String(fileOn(at, host, `var/lib/weave-console/${name}`)),
      ),
    );
    const ids = readdirSync(journal).map((name) => name.replace(/\.jsonl$/, ''));
    const printed: string[] = [await cli('history', '--demo'), await cli('history', '--demo', '--json')];
    for (const id of ids)
      for (const format of [[], ['--json'], ['--markdown']])
        printed.push(await cli('history', 'show', id, ...format));
    for (const args of [['status', '--once', '--json'], ['status', '--once', '--plain'], ...plans])
      printed.push(await cli(...args));
    return { shown, seen, heard: at.heard.map(({ line }) => line), journals, records, printed };
  };
  const snapshot = async (name: string, ...options: readonly string[]) => {
    const file = join(at.folder, `${name}${options}.json`);
    await cli('snapshot', '-o', file, ...options);
    return readFileSync(file, 'utf8');
  };
  const snapshots = async (name: string) => [await snapshot(name), await snapshot(name, '--anonymous')];
  /** The grid, a peer, the findings, the config and the events, once every host has been read. */
  const screens = async () => {
    const isRead = () => console.session.snapshot().view.peers.every(({ host }) => host.lastReading !== null);
    await expect.poll(isRead).toBe(true);
    const screen = openScreen({ model: console.session.snapshot(), columns: 400, rows: 120 });
    const texts: string[] = [];
    await screen.until((text) => text.includes(hosts[0] ?? ''));
    for (const key of ['\r', '\u001b', 'f', '\u001b', 'A', '\u001b', 'e']) {
      const before = screen.text();
      await screen.press(key);
      await screen.until((text) => text !== before && text.trim() !== '');
      texts.push(screen.text());
    }
    screen.leave();
    await screen.ended;
    return [...texts, screen.written()];
  };
  return { at, hosts, change, cli, told, snapshots, screens, files, digests };
};

/** None of it says a secret; none of it but what the program keeps in memory says a digest of a file. */
const expectNothing = (
  { shown, ...rest }: { readonly shown: readonly string[] } & Readonly<Record<string, readonly string[]>>,
  digests: ReadonlySet<string>,
): void => {
  const found = (texts: readonly string[], words: Iterable<string>) =>
    [...words].flatMap((word) =>
      texts
        .filter((text) => text.includes(word))
        .map((text) => {
          const where = text.indexOf(word);
          return text.slice(Math.max(0, where - 80), where + 80);
        }),
    );
  expect(shown.length).toBeGreaterThan(10);
  expect(digests.size).toBeGreaterThan(1);
  expect(found(shown, needles).slice(0, 3)).toEqual([]);
  for (const [what, texts] of Object.entries(rest)) {
    expect(texts.length, what).toBeGreaterThan(0);
    expect(found(texts, [...needles, ...digests]).slice(0, 3), what).toEqual([]);
  }
};

describe('secrets of every kind', fullOnly, () => {
  it('stay in their files when peers are created, removed, added, restarted and synced', async () => {
    const { at, hosts, change, told, files, digests } = await opened('fresh-hosts');
    const [h1 = '', h2 = '', h3 = '', h4 = ''] = hosts;
    const { peers } = at.demo.testbed;
    const text = `${password('horse-battery')}${others}`;
    peers[1]?.files.write('etc/sysconfig/weave', `PEERS="${h1}"\n${text}`, 0o600);
    for (const machine of peers) machine.files.write(unitPlace, unit);
    await change({ kind: 'bootstrap', target: null, reason: 'T-1' });
    await change({ kind: 'remove-peer', target: h4, reason: 'T-5' });
    await change({ kind: 'add-peer', target: h4, reason: 'T-2' });
    expect(fileOn(at, h4, 'etc/sysconfig/weave')).toContain('horse-battery');
    await change({ kind: 'restart-peer', target: h2, reason: 'T-3' });
    // Now they differ in all that may be secret.
    const four = [h1, h2, h3, h4].join(' ');
    const odd = `PEERS="${four}"\n${password('wrong-zebra')}${others.replace('pw-ostrich', 'wrong-zebra')}`;
    peers[2]?.files.write('etc/sysconfig/weave', odd, 0o600);
    peers[0]?.files.write(unitPlace, unit.replace('exec-marmot', 'wrong-zebra'));
    await change({ kind: 'align', target: h2, reason: 'T-4' });
    expect(fileOn(at, h3, 'etc/sysconfig/weave')).toBe(`PEERS="${four}"\n${text}`);
    expect(fileOn(at, h1, unitPlace)).toBe(unit);
    // What looks for them would find them, in files that are as closed as the first one was.
    const kept = files().filter(({ path }) => path.includes('/sysconfig/'));
    const whole = kept.map(({ path }) => readFileSync(path, 'utf8')).join('');
    for (const word of needles.filter((one) => !/^(?:unit|exec|typed)-/.test(one)))
      expect(whole).toContain(word);
    expect(kept.length).toBeGreaterThan(6);
    for (const { path } of kept) expect([path, statSync(path).mode & 0o777]).toEqual([path, 0o600]);
    expectNothing(
      await told([
        ['plan', 'sync', h2],
        ['plan', 'remove', h4],
      ]),
      digests,
    );
  });

  it('stay in their files when a peer is reset, and the typed sudo password stays in memory', async () => {
    const questions = createQuestions();
    const asked: string[] = [];
    questions.subscribe(() => {
      const question = questions.current();
      if (question === null) return;
      asked.push(question.kind);
      questions.reply(question, { secret: new Secret('typed-falcon'), forAll: true });
    });
    const { at, hosts, change, told, digests } = await opened('returned-peer', questions);
    const [h1 = '', h2 = '', h3 = ''] = hosts;
    for (const machine of at.demo.testbed.peers) {
      machine.files.write('etc/sysconfig/weave', `PEERS="${h1} ${h2} ${h3}"\n${others}`, 0o600);
      // The reset makes a new bridge, whose MTU must not differ from that of the others.
      machine.files.write(unitPlace, unit.replace(' WEAVE_MTU=1350', ''));
    }
    await change({ kind: 'wipe-peer', target: h3, reason: 'T-6' });
    expect(fileOn(at, h3, 'etc/sysconfig/weave')).toContain('pw-ostrich');
    expect(asked).toEqual(['text']);
    // What every process on a host could see of sudo: its arguments and its environment.
    const seen = readFileSync(join(programsOf(at), 'seen'), 'utf8');
    expectNothing({ ...(await told([['plan', 'restart', h2]])), sudo: [seen] }, digests);
  });
});

describe(`secrets at random positions of every kind of line (seed ${SECRET_SEED})`, () => {
  const random = seededRandom(SECRET_SEED);
  const sample = (templates: readonly string[], count: number) =>
    templates.flatMap((template) => random.shuffle(plantIn([template], random)).slice(0, count));

  it('are on no screen, and in no log, JSON, ticket or snapshot', async () => {
    const variables = sample(LINES.environment, 2);
    // The demo runs the commands of a unit only when it starts weave.
    const directives = sample(LINES.unit, 3);
    const [option, control] = [`zq${random.hex(10)}`, `zq${random.hex(10)}`];
    const textOf = (planted: typeof variables) => planted.map(({ line }) => `${line}\n\n`).join('');
    const { hosts, change, cli, told, snapshots, screens } = await opened(
      'healthy',
      undefined,
      ({ demo }) => {
        const [first, second, third] = demo.testbed.peers;
        const list = demo.peers.map(({ address }) => address).join(' ');
        first?.files.write('etc/sysconfig/weave', `PEERS="${list}"\n${textOf(variables)}`, 0o600);
        first?.files.write(unitPlace, documentedUnit.replace('[Install]', `${textOf(directives)}[Install]`));
        second?.files.write('etc/sysconfig/weave', `PEERS="-password ${option} ${list}"\n`, 0o600);
        // A leak on purpose: a word in the place of a peer is shown.
        third?.files.write('etc/sysconfig/weave', `PEERS="${list} ${control}"\n`, 0o600);
      },
    );
    const [h1 = ''] = hosts;
    const drawn = await screens();
    const stored = await snapshots('before');
    const json = await cli('status', '--once', '--json');
    const plan = await cli('plan', 'sync', h1);
    // Weave can't start with the planted lines.
    await change(
      { kind: 'align', target: h1, reason: 'T-7' },
      { copiesModel: false, overrides: ['result-starts'] },
    );
    const { shown: _, ...after } = await told([]);
    const places = { drawn, stored, json: [json], plan: [plan], ...after };
    const planted = [...variables, ...directives, { secret: option, line: '-password' }];
    expect(leaksIn(places, planted)).toEqual([]);
    expect(leaksIn(places, [{ secret: control, line: 'leak' }])).toEqual(
      expect.arrayContaining(
        ['drawn', 'stored', 'json', 'plan', 'journals', 'printed'].map((place) => `${place}: leak`),
      ),
    );
  });
});
