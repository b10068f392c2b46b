import { describe, expect, it } from 'vitest';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { firstAddress } from '../../simulation/world/addresses.ts';
import { healthy, summarizeStatus } from '../../support/change/change-journey.ts';
import { answerHostByHost, boxText, followScreens } from '../../support/change/follow-screens.ts';
import { type MemoryOptions, openMemorySite } from '../../support/change/memory-site.ts';
import { sampleEvery } from '../../support/runner/depth.ts';
import { openMemoryScreen } from '../../support/screens/memory-screen.tsx';
import { changeByCommand } from '../advice/starts.ts';

/** The twist after which the connections have a question of their own. */
const HOST_BY_HOST = 'host by host';

type Situation = {
  readonly name: string;
  readonly demo?: MemoryOptions;
  readonly command: string;
  /** What the screen shows, and the fault of the demo or the key that comes then. */
  readonly twists: readonly (readonly [when: RegExp, what: string])[];
  /** The numbers of the hosts that are peers in the end. */
  readonly peers: readonly number[];
  /** What the screens must have said on the way. */
  readonly says?: readonly RegExp[];
  /** The notes that stay. */
  readonly findings?: readonly string[];
};

const situations: readonly Situation[] = [
  {
    name: 'another peer dies after the reset of a removal',
    command: 'remove h2',
    twists: [[/must stay true for/, 'off h3']],
    peers: [1, 4, 5],
    says: [/h3.*\. This step waits for it/, /h3 may have got the addresses of h2/],
  },
  {
    name: 'the new host dies at the end of its addition',
    command: 'add h6',
    twists: [
      [/your decision.*Update PEERS on 5/, HOST_BY_HOST],
      [/your decision.*Connect 5 peers/, 'off h6'],
    ],
    peers: [1, 2, 3, 4, 5],
    says: [/finished, but its host is lost/, /If h6 is dead for good: weave-console remove-dead/],
  },
  {
    name: 'a peer dies while the new host starts',
    command: 'add h6',
    twists: [[/(?:running|verifying).*(?:Start weave on|ended on) h6/, 'off h3']],
    peers: [1, 2, 4, 5, 6],
  },
  {
    name: 'the person regrets an addition',
    command: 'add h6',
    twists: [
      [/your decision.*Update PEERS on 5/, 'g'],
      [/go back: remove h6/, 'b'],
    ],
    peers: [1, 2, 3, 4, 5],
    says: [/Not done: [^.]*Update PEERS on 5 peers/],
  },
  {
    name: 'the person gives an addition up, and finishes it from the dashboard',
    command: 'add h6',
    twists: [[/your decision.*Update PEERS on 5/, 'g']],
    peers: [1, 2, 3, 4, 5, 6],
    says: [/Add h6: not finished/],
  },
  {
    name: 'the person gives a removal up after the reset',
    command: 'remove h2',
    twists: [[/your decision.*Update PEERS on 4/, 'g']],
    peers: [1, 3, 4, 5],
    says: [/h2 is half removed/],
  },
  {
    name: 'a peer dies during its restart',
    command: 'restart h2',
    twists: [[/(?:running|verifying).*(?:Restart weave on|ended on|Stop weave on) h2/, 'off h2']],
    peers: [1, 3, 4, 5],
    says: [/so the change ends here/],
  },
  {
    name: 'a later peer dies during a restart of all',
    command: 'restart --all',
    twists: [[/your decision.*Restart weave on h2/, 'off h4']],
    peers: [1, 2, 3, 5],
  },
  {
    name: 'the peer that has run rmpeer dies',
    demo: { scenario: 'dead-peer' },
    command: 'remove-dead h5',
    twists: [[/must stay true for/, 'off h1']],
    peers: [2, 3, 4],
  },
  {
    name: 'the peer that is to run rmpeer dies',
    demo: { scenario: 'dead-peer' },
    command: 'remove-dead h5',
    twists: [[/your decision.*Reclaim h5/, 'off h1']],
    peers: [2, 3, 4],
    says: [/so the change ends here/, /10\.0\.0\.1 was removed as dead\. Accept only if it stays off/],
  },
  {
    name: 'the new host of a replacement dies while PEERS is updated',
    command: 'replace h2 h6',
    twists: [[/your decision.*Update PEERS on 5/, 'off h6']],
    peers: [1, 3, 4, 5],
  },
  {
    name: 'the new host of a replacement dies before the old one is touched',
    command: 'replace h2 h6',
    twists: [[/(?:running|verifying).*(?:Start weave on|ended on) h6/, 'off h6']],
    peers: [1, 2, 3, 4, 5],
  },
  {
    name: 'a peer dies while the password is changed',
    command: 'password',
    twists: [[/your decision.*Restart weave on 5 peers/, 'off h3']],
    peers: [1, 2, 4, 5],
    findings: ['password-outside'],
  },
  {
    name: 'a peer dies while the MTU is changed',
    command: 'set WEAVE_MTU=1300',
    twists: [[/your decision.*Set WEAVE_MTU on 5 peers/, 'off h3']],
    peers: [1, 2, 4, 5],
  },
  {
    name: 'a peer dies during an upgrade',
    command: 'upgrade --download 2.9.0',
    twists: [[/your decision.*(?:Upgrade|upgrade) .{0,20}h2/, 'off h4']],
    peers: [1, 2, 3, 5],
  },
  {
    name: 'a peer dies before its own reset',
    command: 'remove h2',
    twists: [[/your decision.*Disable and reset/, 'off h2']],
    peers: [1, 3, 4, 5],
  },
  {
    name: 'the only other peer that stays dies during a removal',
    demo: { scenario: 'healthy', peers: 3 },
    command: 'remove h2',
    twists: [[/must stay true for/, 'off h3']],
    peers: [1],
  },
  {
    name: 'the network is cut for a while during an addition',
    command: 'add h6',
    twists: [
      [/your decision.*Update PEERS on 5/, HOST_BY_HOST],
      [/your decision.*Connect 5 peers/, 'cut'],
      [/no (?:direct )?link/i, 'heal'],
    ],
    peers: [1, 2, 3, 4, 5, 6],
  },
  {
    name: 'a host dies while the cluster is created',
    demo: { scenario: 'fresh-hosts' },
    command: 'create',
    twists: [[/your decision.*Prime h1/, 'off h3']],
    peers: [1, 2, 4, 5],
    findings: ['password-outside'],
  },
];

describe('the screens lead to a healthy cluster when', () => {
  it.for(sampleEvery(6, situations))('$name', async (situation, { onTestFinished }) => {
    const { demo: options, command, twists, peers, says = [], findings = [] } = situation;
    const site = await openMemorySite(options);
    const { testbed, faults } = site.demo;
    const anna = site.connect('anna', { interval: 2_000, readsAuditLogs: true, hasLabels: true });
    await site.complete(anna.service.prepare(null));
    const screen = openMemoryScreen(site, anna, {
      screen: 'change',
      request: changeByCommand(anna, command),
    });
    onTestFinished(screen.close);
    const goal = new RegExp(`✔ healthy.* ${peers.length} of ${peers.length} .*lock free.*: actions`);
    const answered = await followScreens(screen, {
      isOver: (text) => goal.test(text),
      twists: twists.map(([when, what]) => ({
        isDue: (box) => when.test(box),
        happens: () => {
          if (what === HOST_BY_HOST) return answerHostByHost(screen, /^Connect/);
          return what.length === 1 ? screen.type(what) : site.complete(faults.run(what));
        },
      })),
    });

    const members = peers.map(firstAddress);
    expect(summarizeStatus(await site.complete(site.status()))).toMatchObject({
      ...healthy(members),
      findings,
    });
    for (const n of peers)
      expect(testbed.machine(`h${n}`).files.read(hostPaths.environmentFile)).toContain(
        `PEERS="${members.join(' ')}"\n`,
      );
    for (const sentence of says) expect(answered.map(boxText).join('\n')).toMatch(sentence);
  });
});
