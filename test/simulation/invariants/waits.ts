import { describeChange } from '../../../source/change/describe/describe.ts';
import { findingsForPanel } from '../../../source/findings/change-panel.ts';
import type { JournalEntry } from '../../../source/journal/entry.ts';
import type { Log } from '../log.ts';
import type { Person } from '../person.ts';
import type { Schedule } from '../schedule.ts';
import type { Workloads } from '../services/workloads.ts';
import type { Cluster } from '../world/cluster.ts';
import { hookState } from '../world/hook-scripts.ts';
import type { Host } from '../world/host.ts';
import { currentRefusal } from '../world/sshd.ts';

const PATIENCE = 60_000;
/** A screen costs more than all other judges together, so it is read only this often. */
const LOOK_INTERVAL = 3_000;

const FAULTS = /^(?:return-(?!booting)|never-return|crash-replica)/;

/** Why a host needs a person. `shown` is what a screen must say of that; the death of a host shows no cause. */
type Cause = { readonly text: string; readonly shown?: string };

function screenOf({ console, change }: Person) {
  if (!console || !change || change.snapshot().run.ended) return null;
  const { run, steps } = change.snapshot();
  const options = findingsForPanel(console.session.snapshot(), run);
  const { kind, lines } = describeChange(run, steps, console.process.now(), options);
  return { kind, text: lines.map(({ text }) => text).join(' ') };
}

/**
 * Demands that no screen says for more than a minute that no action is needed, while only a person can bring the world
 * forward. With the trait `returns`, it must name the cause by then, and a calm run has no alarm and no needless key.
 */
export const watchWaits = (
  { traits, events, peers }: Schedule,
  { hosts, world }: Cluster,
  workloads: Workloads,
  log: Log,
) => {
  const hasReturns = traits.includes('returns');
  const isCalm = hasReturns && !events.some(({ verb }) => FAULTS.test(verb));
  const since = new Map<string, number>();
  let [lookedAt, keys] = [0, 0];

  function causeOn(host: Host): Cause | null {
    const { machine, id } = host;
    if (host.isDead) return { text: `${id} is dead` };
    if (machine.host.address !== host.address)
      return machine.host.up ? { text: `${id} has moved`, shown: machine.host.address } : null;
    const refusal = currentRefusal(machine);
    if (refusal?.needsPerson)
      return { text: `${id} refuses the login`, shown: refusal.why.hostKey ? 'host key' : 'log in' };
    const hook = hookState(machine).calls.at(-1);
    const broken = workloads.replicas.find((one) => one.host === host && one.isBroken);
    if (broken && hook?.name === 'after-start' && hook.code === undefined)
      return { text: `after-start waits for a broken replica on ${id}`, shown: broken.spec.name };
    return null;
  }

  const isAtWork = (host: Host) =>
    causeOn(host) === null && (host.lock.running !== null || !host.machine.host.up);

  function hasLasted(what: string, isSo: boolean): boolean {
    if (!isSo) since.delete(what);
    else if (!since.has(what)) since.set(what, world.now);
    return world.now - (since.get(what) ?? world.now) > PATIENCE;
  }

  function judge(person: Person, cause: Cause | undefined): void {
    const screen = cause || isCalm ? screenOf(person) : null;
    const { kind, text = '' } = screen ?? {};
    if (isCalm && (kind === 'warning' || kind === 'bad' || kind === 'unknown'))
      log.violate('no-alarm', `Nothing has failed, and ${person.name} reads: ${text}`);
    if (hasLasted(`${person.name} calm`, cause !== undefined && /no action/i.test(text)))
      log.violate('true-wait', `${cause?.text}, and ${person.name} has read for a minute: ${text}`);
    if (!hasReturns || cause?.shown === undefined || screen === null) return void since.delete(person.name);
    const isNamed = kind !== 'busy' && text.includes(cause.shown);
    if (isNamed && since.has(person.name)) log.count('causes named', cause.text.replace(/h\d/, 'a host'));
    if (hasLasted(person.name, !isNamed))
      log.violate('cause-named', `${cause.text}, and after a minute ${person.name} reads: ${text}`);
  }

  return {
    follow: (people: readonly Person[]): void => {
      if (world.now - lookedAt < LOOK_INTERVAL) return;
      lookedAt = world.now;
      const [cause] = hosts.some(isAtWork) ? [] : hosts.flatMap((host) => causeOn(host) ?? []);
      for (const person of people) judge(person, cause);
    },
    judge: (_: unknown, entry: JournalEntry): void => {
      // The minute is that of one wait.
      if (entry.kind === 'arrived') since.clear();
      if (entry.kind === 'acknowledged' || ('confirmed' in entry && entry.confirmed)) keys += 1;
      if (isCalm && keys > peers)
        log.violate('no-alarm', `Nothing has failed, and ${peers} hosts take ${keys} answers.`);
    },
  };
};
