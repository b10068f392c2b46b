import { collectFindings } from '../../../source/findings/index.ts';
import { hookPath } from '../../../source/host/hooks.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { Console } from '../console.ts';
import type { Log } from '../log.ts';
import type { Person } from '../person.ts';
import { hookState } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';
import { currentRefusal } from '../world/sshd.ts';
import { activeStateOf } from '../world/units.ts';
import type { ConsoleSession } from './commands.ts';
import type { Change, History } from './history.ts';

/** How long a host whose weave runs may stay drained without a console. */
const PATIENCE = 15_000;
/** A command that is on its way when its console leaves has begun by then. */
const ON_ITS_WAY = 1_000;
/** A new console has read every host by then. */
const FIRST_LOOK = 5_000;

/** Returns the attempts of after-start since the last before-stop; null if none is owed. */
function attemptsToPay({ machine }: Host) {
  const { calls } = hookState(machine);
  const drain = calls.findLastIndex(({ name }) => name === 'before-stop');
  if (drain < 0) return null;
  const attempts = calls.slice(drain).filter(({ name }) => name === 'after-start');
  return attempts.some(({ code }) => code === 0) ? null : attempts;
}

/** Whether before-stop has begun on a host, and after-start has not passed since. */
export const isDrained = (host: Host): boolean => attemptsToPay(host) !== null;

/** Whether a host is drained, and has not left the cluster. */
export const isOutOfService = (host: Host, { gone, removed }: History): boolean =>
  isDrained(host) && !gone.has(host.address) && !(removed.has(host.address) && !host.machine.host.volume);

const drainsOf = ({ machine }: Host) => hookState(machine).calls.filter(({ name }) => name === 'before-stop');

const takesLogin = ({ machine, address }: Host): boolean =>
  machine.host.up && machine.host.address === address && !currentRefusal(machine);

export const hasLink = ({ weaver }: Host): boolean =>
  [...(weaver?.ends ?? [])].some(({ link }) => link.established);

const hasUnit = ({ machine }: Host, state: string) =>
  machine.services.some((unit) => activeStateOf(unit) === state);

/**
 * Demands that after-start follows each before-stop, or that the host, the end of the change and a new console all say that it is
 * owed. `onDrain` is told when a before-stop begins.
 */
export const watchHooks = (
  hosts: readonly Host[],
  history: History,
  log: Log,
  onDrain: (host: Host) => void,
) => {
  const drained = new Map<Host, { readonly bootId: string; attendedAt: number }>();
  const lastDrains = new Map<Host, unknown>();
  const owes = (host: Host) => isOutOfService(host, history);
  /** The hosts whose last stop was one for a person's work. */
  const inMaintenance = new Set<Host>();
  // Nothing runs the hook at boot or tests the traffic, and nothing repeats a hook that has failed.
  const needsConsole = (host: Host) =>
    inMaintenance.has(host) ||
    drained.get(host)?.bootId !== host.machine.host.bootId ||
    !host.weaver ||
    hasUnit(host, 'failed') ||
    attemptsToPay(host)?.length !== 0 ||
    !host.machine.files.has(hookPath('after-start'));
  return {
    follow: (): void => {
      for (const host of hosts) {
        if (!owes(host)) {
          drained.delete(host);
          inMaintenance.delete(host);
          continue;
        }
        const { world } = host.machine;
        const since = drained.get(host) ?? { bootId: host.machine.host.bootId, attendedAt: world.now };
        drained.set(host, since);
        const drain = drainsOf(host).at(-1);
        if (lastDrains.get(host) !== drain) onDrain(host);
        lastDrains.set(host, drain);
        const isTooEarly = drain?.code === undefined || hasUnit(host, 'activating') || !hasLink(host);
        if (needsConsole(host) || isTooEarly || host.lock.lease) since.attendedAt = world.now;
        if (world.now - since.attendedAt > PATIENCE)
          log.violate('hook-owed', `${host.id} runs weave, and stays drained for lack of a console.`);
      }
    },
    /** Whether a host has yet to do something by itself. */
    isPending: (): boolean =>
      hosts.some((host) => host.lock.running !== null || (owes(host) && !needsConsole(host))),
    stops: ({ who, leftAt = Infinity, mayStayStopped }: ConsoleSession, host: Host): void => {
      if (mayStayStopped) inMaintenance.add(host);
      if (owes(host) && history.now() - leftAt > ON_ITS_WAY)
        log.violate(
          'put-back',
          `${who} left during the drain of ${host.id}, and its weave was stopped anyway.`,
        );
    },
    judge: (_: Change, entry: JournalEntry): void => {
      if (entry.kind !== 'closed' || !(entry.how === 'finished' || entry.released)) return;
      const said = [entry.next, entry.remember, ...(entry.problems?.lines ?? [])].join('\n');
      for (const { id, address } of hosts.filter(owes))
        if (!new RegExp(`${address} (?:may )?still owe`).test(said))
          log.violate('hook-owed', `The change has ended without a word of the debt of ${id}.`);
    },
    demandFindings: async (person: Person, runUntilCalm: () => Promise<void>): Promise<void> => {
      if (log.violation || !hosts.some(owes)) return;
      person.watch(FIRST_LOOK);
      const { session } = person.console as Console;
      await runUntilCalm();
      const problems = collectFindings(session.snapshot().view).filter(({ severity }) => severity !== 'info');
      for (const { id, address } of hosts.filter((host) => owes(host) && takesLogin(host))) {
        log.count('findings demanded', 'a drained host');
        if (
          !problems.some(
            (one) => one.peers.includes(address) && `${one.title} ${one.because}`.includes('after-start'),
          )
        )
          log.violate('drain-named', `${id} stays drained, and a new console has no finding that says so.`);
      }
    },
  };
};
