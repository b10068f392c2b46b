import { formatTimeout } from '../../base/text/formatting.ts';
import type { Clock, Millis } from '../../base/time.ts';
import type { DnsResult, TestedPair } from '../../cluster/traffic/traffic-test.ts';
import { NOT_TESTED } from '../../cluster/traffic/traffic-test.ts';
import type { ChangingShell } from '../../ports.ts';
import type { Command, Outcome } from '../../remote/command.ts';
import { explainShellError, wantsPassword } from '../../remote/shell-errors.ts';
import { type EndpointLine, parseEndpointLine } from '../../remote/traffic.ts';
import { lastLine } from '../transfer.ts';

/** How the start of an endpoint went. `taken`: another test uses its addresses. `because` is a clause for people. */
export type EndpointStart =
  | { readonly kind: 'up'; readonly hasTcp: boolean }
  | { readonly kind: 'taken' }
  | { readonly kind: 'failed'; readonly because: string; readonly wantsPassword?: boolean };

/** One host's end of a traffic test. No method rejects. */
export type Endpoint = {
  readonly started: Promise<EndpointStart>;
  /** The results so far, by the address of the other end. */
  readonly results: ReadonlyMap<string, Pick<TestedPair, 'result' | 'rttMs'>>;
  readonly dns: () => DnsResult;
  /** Leaves TCP out of all its tests. */
  readonly skipTcp: () => void;
  /** Tests these addresses, and weaveDNS if asked. Resolves with whether the endpoint was still there at the end. */
  readonly test: (addresses: readonly string[], withDns: boolean) => Promise<boolean>;
  /** Ends it, and waits a moment for its link to go. */
  readonly close: () => Promise<void>;
};

/** How many other ends are tested at once, and how long that may take. Each needs 10 s at worst. */
const batchSize = 32;
const batchTimeout: Millis = 20_000;
/** How long an endpoint may take to show that it is still there, and to end. */
const answerTimeout: Millis = 5_000;
/** How often an idle endpoint is told to stay. It ends by itself after 20 s of silence. */
const keepAliveInterval: Millis = 5_000;

/** Says why an endpoint ended before it was up. */
const describeEarlyEnd = (outcome: Outcome): EndpointStart => {
  if ('why' in outcome) return { kind: 'failed', because: outcome.why.text };
  if (wantsPassword(outcome.stderr))
    return { kind: 'failed', because: 'it needs root, and sudo wants a password', wantsPassword: true };
  const output = lastLine(outcome.stderr);
  const unexplained = `its end of the test did not start${output && ` (${output})`}`;
  return { kind: 'failed', because: explainShellError(outcome.stderr) ?? unexplained };
};

/** Starts an endpoint by `command`. If it isn't up within `startTimeout`, it counts as failed. */
export const openEndpoint = (
  shell: ChangingShell,
  command: Command<'changes'>,
  clock: Clock,
  startTimeout: Millis,
): Endpoint => {
  const results = new Map<string, Pick<TestedPair, 'result' | 'rttMs'>>();
  const start = Promise.withResolvers<EndpointStart>();
  let dns: DnsResult = 'unknown';
  let asked = new Set<string>();
  let onTested = () => {};
  let isGone = false;

  const onLine = (line: EndpointLine | null): void => {
    if (line?.kind === 'up') start.resolve(line);
    else if (line?.kind === 'taken') start.resolve({ kind: 'taken' });
    else if (line?.kind === 'no-bridge') start.resolve({ kind: 'failed', because: NOT_TESTED.noBridge });
    else if (line?.kind === 'missing')
      start.resolve({ kind: 'failed', because: `weave's image lacks the program ${line.tool}` });
    else if (line?.kind === 'dns') dns = line.result;
    else if (line?.kind === 'tested') onTested();
    else if (line?.kind === 'to' && asked.has(line.address))
      results.set(line.address, { result: line.result, rttMs: line.rttMs });
  };
  const channel = shell.open(command, (line) => onLine(parseEndpointLine(line)));

  /** Resolves like `work`, or with `instead` after `limit`. */
  const within = <T>(limit: Millis, work: Promise<T>, instead: T): Promise<T> => {
    const late = Promise.withResolvers<T>();
    const cancel = clock.after(limit, () => late.resolve(instead));
    return Promise.race([work, late.promise]).finally(cancel);
  };

  let cancelKeepAlive = () => {};
  const keepAlive = (): void => {
    cancelKeepAlive = clock.after(keepAliveInterval, () => {
      channel.write('\n');
      keepAlive();
    });
  };
  keepAlive();

  const testBatch = (addresses: readonly string[], withDns: boolean): Promise<boolean> => {
    const tested = new Promise<boolean>((resolve) => {
      onTested = () => resolve(true);
    });
    asked = new Set(addresses);
    channel.write(`${withDns ? 'dns\n' : ''}${['test', ...addresses].join(' ')}\n`);
    const limit = addresses.length > 0 || withDns ? batchTimeout : answerTimeout;
    return within(limit, Promise.race([tested, channel.ended.then(() => false)]), false);
  };

  const because = `its end of the test did not start within ${formatTimeout(startTimeout)}`;
  const upOrEnded = Promise.race([start.promise, channel.ended.then(describeEarlyEnd)]);
  const started = within(startTimeout, upOrEnded, { kind: 'failed', because });
  return {
    started,
    results,
    dns: () => dns,
    skipTcp: () => channel.write('skip-tcp\n'),
    test: async (addresses, withDns) => {
      for (let from = 0; !isGone && (from === 0 || from < addresses.length); from += batchSize)
        isGone = !(await testBatch(addresses.slice(from, from + batchSize), withDns && from === 0));
      return !isGone;
    },
    close: async () => {
      cancelKeepAlive();
      channel.end();
      if (!isGone && (await started).kind === 'up') await within<unknown>(answerTimeout, channel.ended, null);
    },
  };
};
