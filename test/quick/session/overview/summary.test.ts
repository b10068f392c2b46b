import { expect, it } from 'vitest';
import {
  summarizeCluster,
  summarizePending,
  summarizeProblem,
  worstFirst,
} from '../../../../source/session/overview/summary.ts';
import { factsOf, shutOut } from '../../../support/cluster/cluster-facts.ts';
import { locks, models } from '../../../support/screens/samples.ts';

const rows = [
  [
    'no-quorum',
    factsOf('priming', models.priming()),
    'critical',
    /^prime waits: 2 of 3 needed; Weave is stopped/,
    'free',
  ],
  [
    'no-answer',
    factsOf('far', shutOut({ kind: 'timeout' }), locks.tooFew),
    'unknown',
    /^no peer answers$/,
    '?',
  ],
  ['degraded', factsOf('split', models.partition()), 'critical', /h1 h2 h3 h5 \| h4/, 'free'],
  [
    'degraded',
    factsOf('left', models.healthy(), locks.left),
    'critical',
    /^a change is unfinished: resume it$/,
    'UNFINISHED by',
  ],
  ['degraded', factsOf('drift', models.differs()), 'warning', /PEERS/, 'free'],
  ['no-login', factsOf('refused', shutOut({ kind: 'auth' })), 'unknown', /the login failed/, '?'],
  [
    'no-login',
    factsOf('asks', shutOut({ kind: 'auth', waitsFor: 'person' })),
    'unknown',
    /the login needs you/,
    '?',
  ],
  ['healthy', factsOf('busy', models.healthy(), locks.held), 'good', /^healthy/, 'held by'],
  ['healthy', factsOf('new', models.healthy(), null), 'good', /^healthy/, '?'],
] as const;

it.each(rows.map((row) => [row[1].view.cluster, ...row] as const))(
  'summarizes %s',
  (_, verdict, facts, tone, text, lock) => {
    expect(summarizeCluster(facts)).toMatchObject({
      verdict,
      headline: { tone, text: expect.stringMatching(text) },
      lock: lock === '?' ? null : { text: expect.stringContaining(lock) },
    });
  },
);

it('sorts the worst first, and keeps the order of the config among equals', () => {
  const all = [
    summarizePending('slow'),
    summarizeProblem('typo', 'wrong'),
    ...rows.map(([, facts]) => summarizeCluster(facts)).reverse(),
  ];
  expect(
    all
      .sort(worstFirst)
      .map(({ name }) => name)
      .join(' '),
  ).toBe('priming far left split drift asks refused typo slow new busy');
});
