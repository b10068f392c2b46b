import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import type { ConnectionTest } from '../../cluster/connection/connection-test.ts';
import type { RawFinding } from '../finding.ts';

/** Why a connection fails, and what helps. `answer` is set if only pings fail, and the connection works or may work. */
export type Diagnosis = Pick<RawFinding, 'title' | 'because' | 'remedy' | 'repair'> & {
  readonly cause:
    | 'wrong-name'
    | 'no-path'
    | 'no-large'
    | 'rule'
    | 'not-listening'
    | 'unreliable'
    | 'unexplained';
  readonly answer?: 'works' | 'unknown';
};

/** Returns the diagnosis that no packet gets to the target. */
export const noPath = ({ request: { from, name } }: ConnectionTest, because: Message): Diagnosis => ({
  cause: 'no-path',
  title: `There is no path from ${from.container.name} to ${name}`,
  because,
  remedy: msg`To test the paths between all hosts: ${consoleCommand('traffic')}`,
});
