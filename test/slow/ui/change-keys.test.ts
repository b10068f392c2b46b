import { describe, expect, it } from 'vitest';
import { changeMarkdown } from '../../../source/change/describe/record.ts';
import { buildChangeRecord } from '../../../source/change/history/record.ts';
import type { LockView } from '../../../source/session/change/lock-view.ts';
import type { ChangeService } from '../../../source/session/change/model.ts';
import type { Model } from '../../../source/session/model.ts';
import { createQuestions, type Questions } from '../../../source/ssh/login/questions.ts';
import { host, inspectionOf, noContainer, traced, tracedAll, unitOf } from '../../support/cluster/world.ts';
import { lockRecord, type PlayedMaintenance, playMaintenance } from '../../support/plans/played-change.ts';
import { addFixture, type Fixture } from '../../support/plans/recorded-changes.ts';
import { blindTo } from '../../support/plans/steps.ts';
import { locks, models, partitioned, unprimed } from '../../support/screens/samples.ts';
import { type Opened, openScreen } from '../../support/screens/screen.ts';

const esc = '\u001B';
const paste = (text: string): string => `${esc}[200~${text}${esc}[201~`;

type At = {
  readonly screen: Opened;
  readonly service: PlayedMaintenance;
  readonly sees: (...words: readonly string[]) => Promise<void>;
  /** Presses keys one after the other. */
  readonly type: (text: string) => Promise<void>;
  /** The change goes on until it asks, and these words are on the screen. */
  readonly asks: (...words: readonly string[]) => Promise<void>;
};

const withConsole = async (
  body: (at: At) => Promise<void>,
  given: {
    readonly over?: Partial<ChangeService>;
    readonly fixture?: (kind: string) => Fixture;
    readonly model?: Model;
    readonly rows?: number;
    readonly questions?: Questions;
  } = {},
): Promise<void> => {
  const service = playMaintenance(given.over, given.fixture);
  const screen = openScreen({
    model: given.model ?? models.healthy(),
    columns: 100,
    rows: given.rows ?? 40,
    service,
    questions: given.questions ?? null,
  });
  const sees: At['sees'] = (...words) =>
    screen.until((text) => words.every((word) => text.includes(word)), words.join(' and '));
  const type: At['type'] = async (text) => {
    for (const letter of text) await screen.press(letter);
  };
  try {
    await sees('q quit');
    await body({
      screen,
      service,
      sees,
      type,
      asks: (...words) => {
        service.change().toQuestion();
        return sees(...words);
      },
    });
  } finally {
    screen.leave();
    await screen.ended;
  }
};

/** Opens the plan to add h6. */
const planning = async ({ screen, sees }: At): Promise<void> => {
  await screen.press('a');
  await sees('▸ h6');
  await screen.press('\r');
};

/** Starts the plan, and goes on to the question for 5 peers. */
const toGroup = async (at: At): Promise<void> => {
  await planning(at);
  await at.asks('Add h6 (10.77.0.16)?', 'y start');
  await at.screen.press('y');
  await at.sees('CHANGE IN PROGRESS');
  for (const question of ['Configure h6?', 'Start weave on h6?']) {
    await at.asks(question);
    await at.screen.press('y');
  }
  await at.asks('Update PEERS on 5 peers?');
};

/** Starts to remove h3, and answers `y` to what can't be undone. */
const toReset = async ({ screen, sees, asks, type }: At): Promise<void> => {
  await type('jj');
  await sees('d remove h3');
  await screen.press('d');
  await asks('Remove h3 (10.77.0.13)?');
  await screen.press('y');
  await sees('CHANGE IN PROGRESS');
  await asks('Disable and reset weave on h3?');
  await screen.press('y');
  await sees('Type h3 to confirm: _');
};

const updated = ({ service }: At): number =>
  service.change().ran.filter((step) => step.startsWith('list:')).length;

describe('a plan', () => {
  it('leads to the end of adding a peer in six keys, of which three confirm a step', () =>
    withConsole(async (at) => {
      await toGroup(at);
      await at.screen.press('y');
      await at.asks('Add h6: done.');
      expect(at.service.change().sent).toHaveLength(3);
      expect(at.service.change().ran).toHaveLength(12);
      expect(at.screen.pressed()).toBe(6);
      await at.screen.press('c');
      await at.sees('copied');
      const record = buildChangeRecord(at.service.change().snapshot().log);
      expect(at.screen.copied).toEqual([record && changeMarkdown(record).join('\n')]);
      // A plan that is cancelled doesn't take the place of the last change.
      await at.screen.press('\r');
      await planning(at);
      await at.asks('y start');
      await at.screen.press(esc);
      await at.sees('last change Add h6');
      await at.screen.press('e');
      await at.sees('Last hour', 'Add h6: done, ops1@bastion');
    }));

  it('keeps a ticket', () =>
    withConsole(async (at) => {
      await planning(at);
      await at.asks('y start');
      await at.screen.press('e');
      await at.sees('Ticket or reason: _');
      expect(at.screen.text().match(/Ticket or reason/g)).toHaveLength(1);
      await at.type('CHG-7\r');
      await at.sees('Ticket or reason: CHG-7', 'y start');
      await at.screen.press('y');
      await at.sees('CHANGE IN PROGRESS');
      expect(at.service.change().snapshot().reason).toBe('CHG-7');
    }));

  it('is cancelled by Esc without a trace, after its checks were closed', () =>
    withConsole(async (at) => {
      const { screen, sees, asks, service } = at;
      await planning(at);
      await asks('y start');
      await screen.press('v');
      await sees(' CHECKS');
      await screen.press(esc);
      await screen.until((text) => text.includes('y start') && !text.includes(' CHECKS'), 'the plan alone');
      await screen.press(esc);
      await sees('q quit', 'lock free');
      expect(screen.text()).not.toContain('w last change');
      expect(service.asked).toEqual([`plan add-peer ${host('h6')}`]);
      expect(service.change().snapshot().run.ended?.how).toBe('paused');
    }));

  it('that is refused says why until the lock screen is left', () => {
    const why = 'h3 became a peer meanwhile.';
    return withConsole(
      async (at) => {
        await planning(at);
        await at.asks('y start');
        await at.screen.press('y');
        await at.sees('Not started: nothing was changed', why, 'Nobody is changing the cluster.');
        const model = at.screen.session.snapshot();
        at.screen.session.set({ ...model, now: model.now + 60_000 });
        await at.screen.press('r');
        await at.sees('Checking now.', why);
        await at.screen.press(esc);
        await at.sees('y start');
        await at.screen.press('l');
        await at.screen.until((text) => text.includes('Nobody is') && !text.includes(why), 'no reason');
      },
      { over: { begin: async () => ({ ok: false, why, lock: null, shortage: null }) } },
    );
  });
});

it('a login asks where a change waits for it, and never over a step that waits for its key', () => {
  const questions = createQuestions();
  const question = { kind: 'text', where: 'ops@h1:22', about: '', hidden: true, sharable: true } as const;
  const ask = (text: string) => questions.turn((person) => person({ ...question, text }));
  return withConsole(
    async (at) => {
      await planning(at);
      await at.sees('Checking whether this is possible');
      const answer = ask('Password');
      await at.sees('Password: _');
      await at.screen.press('\t');
      await at.sees('For all hosts that ask.');
      await at.type(' word\r');
      expect(await answer).toMatchObject({ forAll: true });
      expect((await answer)?.secret.reveal()).toBe(' word');
      await at.asks('Add h6 (10.77.0.16)?', 'y start');
      void ask('Code');
      await at.sees('Add h6 (10.77.0.16)?', 'ops@h1:22 waits for a login');
    },
    { questions },
  );
});

it.each([
  ['Esc and a letter', `${esc}R`],
  ['two letters', 'Rd'],
])('%s that a slow link joined start nothing, and the console says so', (_, keys) =>
  withConsole(async (at) => {
    await at.screen.press(keys);
    await at.sees('Several keys came at once: none was taken.');
    expect(at.service.asked).toEqual([]);
  }),
);

describe('a confirmation', () => {
  it.each([
    ['pasted text', paste('y')],
    ['several keys at once', 'yy'],
    ['y behind another key', 'jy'],
  ])('is not %s', (_, keys) =>
    withConsole(async (at) => {
      await toGroup(at);
      await at.screen.press(keys);
      await at.screen.press('v');
      await at.sees('CHECKS');
      expect(updated(at)).toBe(0);
    }),
  );

  it('is not a key that is held down', () =>
    withConsole(async (at) => {
      await toGroup(at);
      for (let repeat = 0; repeat < 30; repeat += 1) await at.screen.pressAfter(40, 'y');
      await at.sees('Key ignored', 'Update PEERS on 5 peers?');
      expect(updated(at)).toBe(0);
    }));

  it('of a question that is longer than the screen waits until its end was shown', () =>
    withConsole(async (at) => {
      await toGroup(at);
      at.screen.resize(100, 11);
      await at.sees('read to the end to decide');
      await at.screen.press('y');
      await at.sees('Read to the end first');
      expect(updated(at)).toBe(0);
      for (let line = 0; line < 12; line += 1) await at.screen.press('j');
      await at.sees('y  update PEERS on 5 peers');
      await at.screen.press('y');
      await at.asks('Add h6: done.');
      expect(updated(at)).toBe(5);
    }));

  it('by 1 is for the first host only, and p pauses after the host at hand', () =>
    withConsole(async (at) => {
      await toGroup(at);
      await at.screen.press('1');
      await at.asks('Update PEERS on 4 peers?', 'on h2 h3 h4 h5');
      expect(updated(at)).toBe(1);
      await at.screen.press('y');
      await at.sees('pause after h2');
      await at.screen.press('p');
      await at.sees('Pauses after h2.');
      at.service.change().toQuestion();
      await at.sees('━ paused ━');
      expect(updated(at)).toBe(2);
    }));

  it('also takes the last message off the screen', () =>
    withConsole(async (at) => {
      await toGroup(at);
      await at.screen.press('z');
      await at.sees('z does nothing here');
      await at.screen.press('y');
      await at.asks('Add h6: done.');
      expect(at.screen.text()).not.toContain('z does nothing here');
    }));

  it('of what can not be undone is the name of the host, typed by hand', () =>
    withConsole(
      async (at) => {
        const { screen, service, sees, type } = at;
        await toReset(at);
        await screen.press(paste('h3'));
        await sees('Pasted text is not taken here: type it.');
        await type('h\r');
        await sees('That is not h3. Nothing was done.');
        expect(service.change().ran).not.toContain('disable');
        await type('h3\r');
        await sees('running');
        expect(service.change().ran).toContain('disable');
      },
      { model: models.six() },
    ));

  it('is typed only where the whole question is on the screen', () =>
    withConsole(
      async (at) => {
        const { screen, service, sees, type } = at;
        await toReset(at);
        screen.resize(60, 5);
        await type('h3\r');
        await sees('Make the terminal larger');
        expect(service.change().ran).not.toContain('disable');
        screen.resize(20, 10);
        await sees('Type h3 to', 'h3_', '┗');
        await screen.press('\r');
        await sees('running');
        expect(service.change().ran).toContain('disable');
      },
      { model: models.six() },
    ));
});

describe('checks that do not pass', () => {
  it('are accepted by a where they only warn, never by y', () =>
    withConsole(
      async (at) => {
        await at.screen.press('P');
        await at.sees('P prime h1');
        await at.screen.press('P');
        await at.asks('1 warning', 'a accept');
        const change = at.service.change();
        await at.screen.press('y');
        await at.screen.press('v');
        await at.sees('CHECKS');
        expect(change.sent).toEqual([]);
        await at.screen.press('a');
        await at.asks('Prime h1 (10.77.0.11)?');
        // The same warning about three hosts.
        expect(change.sent.map(({ kind }) => kind)).toEqual(['acknowledged', 'acknowledged', 'acknowledged']);
      },
      { model: models.unprimed(), fixture: unprimed },
    ));

  it('are overridden by a reason and the name of the cluster', () =>
    withConsole(
      async (at) => {
        const { screen, sees, type, service } = at;
        await planning(at);
        await at.asks('blocked: nothing was changed', 'o  override');
        await screen.press('o');
        await sees('Override this check?', 'Reason: _');
        const [, problem = ''] = /Override this check\? (.{30})/.exec(screen.text()) ?? [];
        expect(screen.text().split(problem)).toHaveLength(2);
        expect(screen.text()).not.toContain('10.77.');
        await screen.press('\r');
        await sees('A reason is needed.');
        await type('seen\r');
        await sees('Type prod to override it: _');
        await screen.press(paste('prod'));
        await sees('Pasted text is not taken here');
        expect(service.change().sent).toEqual([]);
        await type('prod\r');
        await sees('a accept');
        expect(service.change().sent).toMatchObject([{ kind: 'overridden', reason: 'seen', typed: 'prod' }]);
      },
      { fixture: partitioned },
    ));

  it('have no key that overrides what must never happen', () =>
    withConsole(
      async (at) => {
        await planning(at);
        await at.asks('blocked: nothing was changed');
        expect(at.screen.text()).not.toContain('o  override');
        await at.screen.press('o');
        await at.sees('o does nothing here');
        expect(at.service.change().sent).toEqual([]);
      },
      { fixture: disagreeing },
    ));
});

/** Two peers disagree about who owns an address. */
const disagreeing = (): Fixture => {
  const fixture = addFixture();
  const report = traced('18-golden-add/0-before', 'h1');
  const [first, second, ...rest] = report.ipam?.entries ?? [];
  if (report.ipam === null || first === undefined || second === undefined) throw new Error('no ring');
  const entries = [{ ...first, owner: second.owner }, second, ...rest];
  fixture.reports[host('h1')] = { ...report, ipam: { ...report.ipam, entries } };
  return fixture;
};

it('the hosts to copy from keep their places, and say what was read of them since', () => {
  const differs = models.differs();
  const unread = models.unseen();
  return withConsole(
    async ({ screen, sees, service }) => {
      await screen.press('A');
      await sees('A sync config');
      await screen.press('A');
      await sees('▸ 10.0.0.1  PEERS not known');
      await screen.press('j');
      await sees('▸ 10.0.0.2  PEERS not known');
      screen.session.set(differs);
      await sees('▸ b  10.0.0.2  PEERS lacks');
      await screen.press('\r');
      await expect.poll(() => service.asked).toEqual(['plan align 10.0.0.2']);
    },
    { model: unread },
  );
});

describe('a key for a change', () => {
  it('is refused at once for a living peer that would be removed as a dead one', () =>
    withConsole(async ({ screen, sees, service }) => {
      await screen.press('D');
      await sees('This peer is alive: remove it with d.');
      expect(service.asked).toEqual([]);
    }));

  it.each<readonly [string, number, LockView]>([
    ['released the lock', 10, locks.held],
    ['was just releasing it', 1, { kind: 'held', record: null, whose: 'other', evidence: [] }],
  ])('is refused while the lock is held; that somebody %s is seen after %i s', (_, seconds, before) => {
    let lock = before;
    return withConsole(
      async ({ screen, sees, service }) => {
        await sees('l lock');
        await screen.press('a');
        await sees(before === locks.held ? 'Locked by ops1@bastion: l shows what they do.' : 'just taking');
        expect(service.asked).toEqual([]);
        lock = { kind: 'free' };
        const model = screen.session.snapshot();
        screen.session.set({ ...model, now: model.now + seconds * 1_000 });
        await sees('lock free');
      },
      { over: { lock: async () => lock } },
    );
  });
});

it('x shows the command on a page that can be searched, and where nothing is confirmed', () =>
  withConsole(async (at) => {
    await toGroup(at);
    await at.type('xy/');
    await at.sees('Search: _');
    await at.type('UMASK\r');
    await at.sees('"UMASK": 1 of', '▸  umask 077');
    await at.type('N');
    await at.sees('no-flock');
    await at.type('x');
    await at.sees('Update PEERS on 5 peers?');
    expect(updated(at)).toBe(0);
  }));

it('a prime that lacks a peer says so in its plan, and R ends the watching to start one', () =>
  withConsole(
    async ({ screen, sees, asks, type, service }) => {
      await type('PP');
      await sees('PLAN');
      await asks('Prime will wait: 2 of 3 needed peers');
      await type('a');
      await asks('y start');
      await type('y');
      await sees('CHANGE IN PROGRESS');
      const prime = service.change().until('prime', 'running');
      Object.assign(prime.fixture.reports, tracedAll('02-prime-2of5/b-blocked', 'h1', 'h2'));
      prime.ends();
      prime.pass(3);
      await sees('Start h3 or h4 or h5 (R).');
      expect(screen.text()).not.toContain('No action needed');
      await type('R');
      await sees('PLAN');
      expect([prime.snapshot().run.ended?.how, service.asked.at(-1)]).toEqual([
        'paused',
        `plan restart-peer ${host('h3')}`,
      ]);
    },
    { model: models.unprimed(), fixture: unprimed },
  ));

it('a read-only console sees within 5 s who changes the cluster', async () => {
  let lock: LockView = { kind: 'free' };
  const model = models.healthy();
  const screen = openScreen({ model, columns: 120, rows: 30, readLock: async () => lock });
  await screen.until((text) => text.includes('READ-ONLY'));
  lock = locks.held;
  screen.session.set({ ...model, now: model.now + 5_000 });
  await screen.until((text) => /READ-ONLY · LOCKED by ops1@bastion.*\n.*add h6: step 3 of 5/.test(text));
  await screen.press('l');
  await screen.until((text) => text.includes('━ locked by ops1@bastion'));
  screen.leave();
  await screen.ended;
});

it.each([
  ['locked by ops1@bastion', locks.held],
  ['unfinished change', locks.left],
  ['lock unreadable', locks.broken],
])('a plan from the command line gives way to the lock screen: %s', async (title, lock) => {
  const opening = {
    screen: 'change',
    request: { kind: 'add-peer', target: host('h6'), reason: '' },
  } as const;
  const service = playMaintenance({ lock: async () => lock });
  const screen = openScreen({ model: models.healthy(), columns: 80, rows: 24, service, opening });
  await screen.until((text) => text.includes(`━ ${title}`) && text.includes('your plan was closed'));
  screen.leave();
  await screen.ended;
});

describe('a plan that is open when another console takes the lock', () => {
  /** Opens a plan with a ticket for `admin@h6`, and lets a colleague take the lock. `release` frees it again. */
  const whileLocked = (body: (at: At, release: () => void, prepared: unknown[]) => Promise<void>) => {
    let lock: LockView = { kind: 'free' };
    const prepared: unknown[] = [];
    const prepare = async (word: unknown) => void prepared.push(word);
    return withConsole(
      async (at) => {
        const setLock = (next: LockView) => {
          lock = next;
          const model = at.screen.session.snapshot();
          at.screen.session.set({ ...model, now: model.now + 60_000 });
        };
        await at.screen.press('a');
        await at.sees('▸ h6');
        await at.screen.press(paste(`admin@${host('h6')}`));
        await at.sees('Address: admin@');
        await at.screen.press('\r');
        await at.sees('PLAN');
        await at.asks('y start');
        await at.type('eCHG-7\r');
        await at.sees('Ticket or reason: CHG-7', 'y start');
        setLock(locks.held);
        await at.sees('━ locked by', 'your plan was closed: add h6. Nothing was changed.');
        await body(at, () => setLock({ kind: 'free' }), prepared);
      },
      { over: { lock: async () => lock, prepare } },
    );
  };
  const planned = `plan add-peer ${host('h6')}`;

  it('is checked again once the lock is free, keeps its login and ticket, and waits for y', () =>
    whileLocked(async (at, release, prepared) => {
      release();
      await at.sees('PLAN');
      await at.asks('Add h6 (10.77.0.16)?', 'Ticket or reason: CHG-7', 'y start');
      expect(at.service.asked).toEqual([planned, planned]);
      expect(prepared).toEqual([`admin@${host('h6')}`, `admin@${host('h6')}`]);
      expect(at.service.change().sent).toEqual([]);
    }));

  it('says why if it has become impossible', () =>
    whileLocked(async (at, release) => {
      Object.assign(at.service, { plan: () => ({ ok: false, why: 'h6 is a peer already.' }) });
      release();
      await at.sees('━ lock free', 'closed: add h6.', "It can't be opened again: h6 is a peer already.");
    }));

  it('is dropped by Esc', () =>
    whileLocked(async (at, release) => {
      await at.screen.press(esc);
      await at.sees('q quit');
      await at.screen.press('l');
      await at.sees('━ locked by');
      release();
      await at.sees('Nobody is changing the cluster.');
      expect(at.screen.text()).not.toContain('your plan');
      expect(at.service.asked).toEqual([planned]);
    }));
});

it('a failed start shows its reason at once, and o its log', () =>
  withConsole(
    async ({ screen, service, sees, asks }) => {
      await screen.press('R');
      await asks('y start');
      await screen.press('y');
      await sees('CHANGE IN PROGRESS');
      const change = service.change().until('start', 'running');
      change.ends();
      change.pass();
      await sees('Weave did not start on h1.', 'disk-error', 'o  ');
      await screen.press('o');
      await sees('w back to change');
      expect(screen.session.asked).toContain(`log ${host('h1')}`);
    },
    {
      fixture: () => {
        const fixture = addFixture();
        const failed = { unit: unitOf({ active: 'failed' }), container: noContainer, lastLine: 'disk-error' };
        fixture.readings.set(host('h1'), inspectionOf('h1', failed));
        for (const name of ['h2', 'h3', 'h4', 'h5'])
          fixture.reports[host(name)] = blindTo('h1')(traced('18-golden-add/0-before', name));
        fixture.reports[host('h1')] = 'refused';
        return fixture;
      },
    },
  ));

it.each([`${esc}[B`.repeat(3), 'jjj', 'kjjjj'])('a menu follows each move of the burst %j', async (keys) => {
  const items = () => [...'01234'].map((id) => ({ id, label: `fault ${id}` }));
  const faults = { items, run: async (id: string) => `ran ${id}` };
  const screen = openScreen({ model: models.healthy(), columns: 80, rows: 24, faults });
  await screen.until((text) => text.includes('q quit'));
  await screen.press('!');
  await screen.until((text) => text.includes('▸ fault 0'));
  await screen.press(keys);
  await screen.press('\r');
  await screen.until((text) => text.includes('ran '));
  expect(screen.text()).toContain('ran 3');
  screen.leave();
  await screen.ended;
});

it.each(['done', 'paused'])('the question about leaving closes when its change is %s', (how) =>
  withConsole(async (at) => {
    await toGroup(at);
    await at.screen.press('q');
    await at.sees('Leave with a change in progress?');
    if (how === 'done') at.service.change().until('end', 'done');
    else at.service.change().send({ kind: 'pause' });
    await at.sees(`Add h6: ${how}`, 'Enter ');
  }),
);

it('the question about leaving says where weave is stopped', () =>
  withConsole(async (at) => {
    await toGroup(at);
    at.screen.session.set(models.stopped());
    await at.screen.press('q');
    await at.sees(
      'Leave with a change in progress?',
      'Weave is stopped on c. Containers there have no network',
    );
  }));

describe('while this console releases the lock of its own change', () => {
  const own = { kind: 'held', whose: 'this-console', record: lockRecord, evidence: [] } as const;
  const lockWithoutRecord = { ...own, whose: 'other', record: null } as const;

  /** Ends the change as `end` does, and goes to the dashboard once `lock` was read from the peers. */
  const afterChange = (lock: LockView, end: (at: At) => unknown, body: (at: At) => Promise<void>) => {
    let current: LockView = { kind: 'free' };
    return withConsole(
      async (at) => {
        const shows = (next: LockView, is: (text: string) => boolean) => {
          current = next;
          const model = at.screen.session.snapshot();
          at.screen.session.set({ ...model, now: model.now + 60_000 });
          return at.screen.until(is);
        };
        await toGroup(at);
        await end(at);
        await shows({ kind: 'free' }, (text) => text.includes('lock free'));
        await shows(lock, (text) => !text.includes('lock free'));
        await at.screen.press('\r');
        await at.sees('q quit', 'last change');
        await body(at);
      },
      { over: { lock: async () => current } },
    );
  };
  const finish = (at: At) => at.service.change().until('end', 'done');

  it.each([
    ['is still on the peers', own],
    ['was removed already', lockWithoutRecord],
  ])('and its record %s, no lock is shown, and the next plan opens', (_, lock) =>
    afterChange(lock, finish, async (at) => {
      expect(at.screen.text()).not.toMatch(/lock busy|locked/i);
      await planning(at);
      await at.asks('Add h6 (10.77.0.16)?', 'y start');
    }),
  );

  it('the next plan waits for the release', () => {
    const release = Promise.withResolvers<void>();
    const finishSlowly = (at: At) => Object.assign(finish(at), { ended: release.promise });
    return afterChange(own, finishSlowly, async (at) => {
      const before = [...at.service.asked];
      await planning(at);
      await at.sees('Checking the hosts.');
      expect(at.service.asked).toEqual(before);
      release.resolve();
      await at.sees('PLAN');
    });
  });

  it('no plan opens if that change was only paused', () =>
    afterChange(
      own,
      (at) => at.screen.press('p'),
      async (at) => {
        await at.screen.press('a');
        await at.sees('releasing the lock. Press the key again in a moment.');
      },
    ));
});

it('a paused change follows what a colleague makes of it', () => {
  let lock: LockView = { kind: 'free' };
  return withConsole(
    async (at) => {
      const shows = (next: LockView, words: string) => {
        lock = next;
        const model = at.screen.session.snapshot();
        at.screen.session.set({ ...model, now: model.now + 60_000 });
        return at.sees(words);
      };
      await toGroup(at);
      await at.screen.press('p');
      await shows(locks.left, 'UNFINISHED');
      expect(at.screen.text()).toContain('Add h6: paused, not finished.');
      const record = { ...lockRecord, epoch: 2, who: 'ben@desk' };
      await shows({ kind: 'held', whose: 'other', record, evidence: [] }, 'paused, then resumed by ben@desk');
      expect(at.screen.text()).not.toMatch(/weave-console resume|Not done/);
      await shows({ kind: 'free' }, 'paused, then finished or unlocked');
      await at.screen.press('\r');
      await at.sees('last change', 'paused, then finished or unlocked');
    },
    { over: { lock: async () => lock } },
  );
});

it.each([
  ['pasted', [paste('10.77.0.99\n')]],
  ['pasted without marks', ['10.77.0.99\r']],
  ['typed', [...'10.77.0.99']],
])('an address that is %s into the list of hosts to add goes into the field', (_, chunks) =>
  withConsole(async ({ screen, sees }) => {
    await screen.press('a');
    await sees('▸ h6');
    for (const chunk of chunks) await screen.press(chunk);
    await sees('Address: 10.77.0.99_');
  }),
);

it('Ctrl-L confirms nothing, and keeps what was typed', () =>
  withConsole(async (at) => {
    await planning(at);
    await at.asks('y start');
    await at.screen.press('e');
    await at.type('CHG\f-7');
    await at.sees('Ticket or reason: CHG-7_');
  }));
