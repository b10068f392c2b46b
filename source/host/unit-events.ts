// Turns systemd's messages about weave's unit into starts, stops and failures. For example, these two make one event,
// `failed` with the cause `exit code 1`:
//
//   weave.service: Main process exited, code=exited, status=1/FAILURE
//   weave.service: Failed with result 'exit-code'.

/** A start, stop or failure of weave's unit. `wall` is its time by the console's clock. */
export type UnitEvent = { readonly wall: number } & (
  | {
      readonly kind: 'started';
      /**
       * Set if the unit stays active while weave runs, instead of only launching it. A clean shutdown then logs a stop,
       * so a boot that directly follows this event means that the host crashed.
       */
      readonly isOfUnit?: true;
      /** Set if weave's container was already running, as in `adopt`, so that only the unit started. */
      readonly isUnitOnly?: true;
    }
  | { readonly kind: 'stopped' }
  /** `cause` is in our own words, such as `exit code 137`; empty if the journal names none. */
  | { readonly kind: 'failed' | 'start-failed'; readonly cause: string }
);

/** A message of systemd about a unit, with its time. The text is raw. */
export type UnitMessage = { readonly wall: number; readonly text: string };

/** The state of the unit after the messages read so far. */
type Phase = 'unknown' | 'starting' | 'running' | 'stopping' | 'ended';

/** A unit that ends by itself so soon after its start has only launched weave, which goes on running. */
const LAUNCH_TIME = 60_000;

const RESULTS: ReadonlyMap<string | undefined, string> = new Map([
  ['timeout', 'timed out'],
  ['oom-kill', 'out of memory'],
  ['start-limit-hit', 'started too often'],
  ['resources', 'a file of the unit is missing'],
]);

/** Describes how the main process ended. Only a number and the name of a signal are taken from the message. */
function describeExit(text: string): string | null {
  // Example: `Main process exited, code=killed, status=9/KILL`. The pattern omits the M to match either case.
  const [, how, code, signal] =
    /ain process exited, code=(\w+), status=(\d{1,3})(?:\/([A-Z]{3,6})\b)?/.exec(text) ?? [];
  if (code === undefined) return null;
  if (how !== 'exited') return `killed by signal ${signal ?? code}`;
  return code === '137' ? 'killed, exit code 137' : `exit code ${code}`;
}

/** Returns what a message of systemd says about the unit. `deactivated`: it has ended without an error. */
function classifyMessage(text: string) {
  if (text.startsWith('Starting ')) return 'starting';
  if (text.startsWith('Stopping ')) return 'stopping';
  if (/^(?:Started|Finished) /.test(text)) return 'started';
  if (/^Failed to start |: Failed with result |entered failed state/.test(text)) return 'failed';
  if (text.startsWith('Stopped ')) return 'stopped';
  if (/: (?:Deactivated successfully|Succeeded)/.test(text)) return 'deactivated';
  return 'other';
}

/** Returns the event for a failure message. A process that ends badly while it is being stopped has not failed. */
function failureEvent({ wall, text }: UnitMessage, phase: Phase, exitCause: string): UnitEvent {
  if (phase === 'stopping') return { wall, kind: 'stopped' };
  const cause = RESULTS.get(/result '([\w-]+)'/.exec(text)?.[1]) ?? exitCause;
  return { wall, kind: phase === 'starting' ? 'start-failed' : 'failed', cause };
}

/**
 * Updates `events` for a unit that has ended without an error. That counts as a stop of weave, unless the unit is only
 * a launcher: one that ends while it is still starting, or within `LAUNCH_TIME` after its start.
 */
function recordDeactivation(events: UnitEvent[], wall: number, phase: Phase): void {
  if (phase === 'starting') return;
  const sinceStart = wall - (events.at(-1)?.wall ?? 0);
  if (phase === 'running' && sinceStart < LAUNCH_TIME) {
    // The unit did not stay active after all, so replace its start event with one without `isOfUnit`.
    const start = events.pop();
    events.push({ wall: start?.wall ?? wall, kind: 'started' });
    return;
  }
  events.push({ wall, kind: 'stopped' });
}

/**
 * Turns the messages of systemd about weave's unit, oldest first, into events. Systemd writes several for each, in
 * words that differ between its versions.
 */
export function readUnitEvents(messages: readonly UnitMessage[]): readonly UnitEvent[] {
  const events: UnitEvent[] = [];
  let phase: Phase = 'unknown';
  let cause = '';
  for (const { wall, text } of messages) {
    cause = describeExit(text) ?? cause;
    const message = classifyMessage(text);
    if (phase === 'ended' && message !== 'starting' && message !== 'started') continue;

    switch (message) {
      case 'starting':
        phase = 'starting';
        cause = '';
        break;
      case 'started':
        events.push({ wall, kind: 'started', isOfUnit: true });
        phase = 'running';
        cause = '';
        break;
      case 'stopping':
        phase = 'stopping';
        break;
      case 'stopped':
        events.push({ wall, kind: 'stopped' });
        phase = 'ended';
        break;
      case 'failed':
        events.push(failureEvent({ wall, text }, phase, cause));
        phase = 'ended';
        break;
      case 'deactivated':
        recordDeactivation(events, wall, phase);
        phase = 'ended';
        break;
    }
  }
  return events;
}
