import { expect, it } from 'vitest';
import type { ConnectionRequest } from '../../../source/cluster/connection/request.ts';
import { type ConnectionReport, reportConnection } from '../../../source/findings/connection/report.ts';
import { openScreen } from '../../support/screens/screen.ts';
import { withContainers } from '../../support/screens/traffic-samples.ts';

const model = withContainers();

/** Plays keys on the console. Each pair is what to type, and what must be on the screen then. */
const play = async (
  options: Partial<Parameters<typeof openScreen>[0]>,
  steps: readonly (readonly [string | (() => void), string])[],
) => {
  const screen = openScreen({ model, columns: 80, rows: 24, ...options });
  try {
    await screen.until((text) => text.includes('h5'));
    for (const [action, words] of steps) {
      if (typeof action === 'function') action();
      else for (const key of action) await screen.press(key);
      await screen.until((text) => text.includes(words), words);
    }
  } finally {
    screen.leave();
    await screen.ended;
  }
};

const slowTester = () => {
  const asked: string[] = [];
  let finish = () => {};
  const testConnection = (request: ConnectionRequest) =>
    new Promise<ConnectionReport>((resolve) => {
      asked.push(`${request.from.container.name} ${request.name} ${request.port}`);
      finish = () => resolve(reportConnection(model.view, { request, notTested: 'SSH broke' }));
    });
  return { asked, finish: () => finish(), options: { testTraffic: () => {}, testConnection } };
};

it('asks for both ends on the page of a peer, keeps the answer below the help, and tests again', async () => {
  const { asked, finish, options } = slowTester();
  await play(options, [
    ['\r', 'p test connection'],
    ['p', 'db-backup'],
    ['db\r', 'What should db on h1 reach?'],
    ['api:0\r', 'must be a whole number'],
    ['\x7f80\r', 'Testing from db to api:80.'],
    ['p', 'still running'],
    ['?', 'HELP'],
    [finish, 'HELP'],
    ['\x1b', 'Not tested: SSH broke.'],
    ['p', 'Testing from db'],
  ]);
  expect(asked).toEqual(['db api 80', 'db api 80']);
});

it('asks only for the target if one container was found', () =>
  play(slowTester().options, [
    ['/shop\r', 'p test connection'],
    ['p', 'What should Shop on h1 reach?'],
  ]));

it('tests nothing in a read-only console', () => play({}, [['p', 'read-only']]));
