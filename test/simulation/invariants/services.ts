import { JOINT_DRAIN_CHECK } from '../../../source/change/hooks/joint-drain.ts';
import { isBroken } from '../hooks/faults.ts';
import type { Log } from '../log.ts';
import type { Event, Schedule, Verb } from '../schedule.ts';
import { type ServiceSpec, SHORT_START } from '../services/traits.ts';
import type { Workloads } from '../services/workloads.ts';
import type { Host } from '../world/host.ts';
import type { ConsoleSession } from './commands.ts';
import { type History, named } from './history.ts';
import { isDrained } from './hooks.ts';
import { type Member, membersOf } from './members.ts';

const HARMLESS: readonly Verb[] = [
  'service',
  'jobs',
  'hooks',
  'drains',
  'maintain',
  'patch-day',
  'pause',
  'restart',
  'restart-all',
  'restart-together',
  'crash',
  'resume',
];

/** Whether a stop of weave alone makes it fail. */
function isFragile({ traits }: ServiceSpec): boolean {
  const comesBack = traits.includes('unit') || (traits.includes('policy') && !traits.includes('attach'));
  return (
    traits.includes('relapses') || (!comesBack && (traits.includes('exits') || traits.includes('crashes')))
  );
}

/** Whether nothing fails or is deleted in this run, and its change is a restart. A reboot deletes what has `--rm`, even a job. */
function isCalm({ traits, events }: Schedule): boolean {
  const reboots = events.some(({ verb }) => verb === 'maintain' || verb === 'patch-day');
  // Docker calls a slow service unhealthy while it warms up, so no start of it is short.
  const isSlow = events.some(({ service }) => service?.traits.includes('slow'));
  const isHarmless = ({ verb, service, lasts }: Event) => {
    if (verb === 'hang-start') return lasts <= SHORT_START && !isSlow;
    const isLost = reboots && service?.traits.includes('rm');
    return HARMLESS.includes(verb) && !isLost && !(service && isFragile(service));
  };
  return traits.includes('services') && events.every(isHarmless);
}

const hasVerb = ({ events }: Schedule, ...verbs: readonly Verb[]): boolean =>
  events.some(({ verb }) => verbs.includes(verb));

/** Returns the hooks that must pass before a host serves anybody. */
const awaitedHooks = (host: Host): readonly string[] => [
  ...(isDrained(host) ? ['after-start'] : []),
  ...(isBroken(host, 'ready') ? ['ready'] : []),
];

const serves = (member: Member): boolean => member.serves() && awaitedHooks(member.host).length === 0;

/** Whether a sentence has one of these names, and that of the host. */
function mentions(text: string, { names, host }: Pick<Member, 'names' | 'host'>): boolean {
  const words = text.split(/[\s(),:;]+/).map((word) => word.replace(/\.$/, ''));
  return words.some((word) => names.has(word)) && [host.id, ...host.words].some((one) => words.includes(one));
}

/** After so long, a replica that serves has recovered, and its next failure is a new one. */
const RECOVERY = 60_000;
/** The end of a change shows a reading that may be so old. */
const LAST_READING = 3_000;
/** A stop rests on a reading that may be so old. */
const LAST_CHECK = 1_000;

/** These rows of the last screen may name a replica without saying that it is lost. */
const ABOUT_THE_PAST = /^(?:Warnings|Downtime|Outage|Steps run) /;

/** Judges `service-kept`, `no-needless-question` and `loss-named`, by what the services of the simulated world need. */
export const watchServices = (
  schedule: Schedule,
  site: { readonly hosts: readonly Host[]; readonly workloads: Workloads; readonly history: History },
  log: Log,
) => {
  const { history } = site;
  const { world } = (site.hosts[0] as Host).machine;
  const members = membersOf(site);
  const mustNotAsk = isCalm(schedule);
  const drainsAllAtOnce = hasVerb(schedule, 'restart-together') && hasVerb(schedule, 'drains', 'hooks');
  const [troubleSince, goneSince, wellSince, recoveredAt] = [times(), times(), times(), times()];
  /** Since when a hook has kept the host of a replica out of service. */
  const withdrawnSince = times();
  /** The replicas that ran on their network until a stop of their host's weave. */
  const stopped = new Map<Member, { readonly weaver: Host['weaver']; readonly failedAt?: number }>();
  /** When a failure began that the replica had before that stop, and with which it ran on afterwards. */
  const oldFailures = times();

  const wasNamed = (member: Member, { change }: ConsoleSession): boolean => {
    const { host } = member;
    const names = new Set([...member.names, ...awaitedHooks(host)]);
    return (
      history.skipped.has(host.address) ||
      history.answers.some(
        ({ change: id, key, at, texts }) =>
          id === change.id &&
          (key === 's' || at >= (recoveredAt.get(member) ?? 0)) &&
          texts.some((text) => mentions(text, { names, host })),
      )
    );
  };

  const couldBeKnown = (member: Member, { change, decidedAt = world.now }: ConsoleSession): boolean => {
    const checkedAt = Math.max(decidedAt, world.now - LAST_CHECK);
    const isOlder = (since: Map<Member, number>) => (since.get(member) ?? Infinity) < checkedAt;
    const wasSeen = (goneSince.get(member) ?? Infinity) > (history.openedAt.get(change.id) ?? 0);
    return isOlder(withdrawnSince) || (isOlder(troubleSince) && wasSeen);
  };

  /** `own` counts as serving although it is drained, since the drain can be taken back. */
  const judgeTaking = (turn: ConsoleSession, own: Member, act: 'drains' | 'stops') => {
    const all = members().filter(({ service }) => service === own.service);
    const needed = own.needed(all.length);
    const left = all.filter((one) => one !== own && serves(one)).length;
    if (!own.serves() || isBroken(own.host, 'ready') || left + 1 < needed) return;
    const unannounced = all.filter(({ host }) => !turn.outage?.includes(host.address));
    const count = (what: string) => log.count(`${act} under a service`, what);
    if (unannounced.length < needed) return count('announced as its outage');
    if (left >= needed) return count('left it up');
    const out = unannounced.filter((one) => !serves(one));
    const unnamed = out.filter((one) => !wasNamed(one, turn));
    const overlooked = unnamed.filter((one) => couldBeKnown(one, turn));
    if (out.length > 0 && overlooked.length === 0)
      return count(unnamed.length > 0 ? 'ended it with no sign in Docker' : 'ended it after a question');
    const stateOf = (one: Member) =>
      [one.state(), ...awaitedHooks(one.host).map((name) => `awaits ${name}`)].join(', ');
    const cause = overlooked.map((one) => `its replica on ${one.host.id} (${stateOf(one)})`).join(' or ');
    log.violate(
      'service-kept',
      `${turn.who} ${act === 'stops' ? 'stopped weave on' : 'drained'} ${own.host.id}, which ended ${own.service}. No question had named ${cause || 'the outage'}.`,
    );
  };

  const judgeEnd = (texts: readonly string[]): void => {
    const lost = [...stopped.keys()].filter(
      (one) =>
        one.isLost() &&
        oldFailures.get(one) !== troubleSince.get(one) &&
        history.members.has(one.host.address) &&
        (troubleSince.get(one) ?? Infinity) < world.now - LAST_READING &&
        (mustNotAsk || !mentions(texts.join(' '), one)),
    );
    if (lost[0])
      log.violate(
        'loss-named',
        `${mustNotAsk ? 'Nothing has failed, but the change has lost' : "The end doesn't name"} ${lost[0].service} on ${named([lost[0].host])} (${lost[0].state()}): ${texts.join(' ')}`,
      );
    stopped.clear();
  };

  const taking = (act: 'drains' | 'stops') => (turn: ConsoleSession, host: Host) => {
    for (const [member, since] of wellSince)
      if (world.now - since > RECOVERY) recoveredAt.set(member, world.now);
    for (const own of members().filter((one) => one.host === host)) {
      judgeTaking(turn, own, act);
      if (act === 'stops' && !own.isLost())
        stopped.set(own, { weaver: host.weaver, failedAt: troubleSince.get(own) });
    }
  };

  return {
    drains: taking('drains'),
    stops: taking('stops'),
    follow: (): void => {
      for (const member of members()) {
        const track = (since: Map<Member, number>, isSo: boolean) =>
          isSo ? since.set(member, since.get(member) ?? world.now) : since.delete(member);
        track(troubleSince, member.showsTrouble());
        track(goneSince, member.hasLeftNoTrace());
        track(withdrawnSince, awaitedHooks(member.host).length > 0);
        track(wellSince, member.serves() && !troubleSince.has(member) && !withdrawnSince.has(member));
      }
      for (const [member, { weaver, failedAt }] of stopped) {
        const isWeaveBack = member.host.weaver !== null && member.host.weaver !== weaver;
        if (failedAt !== undefined && isWeaveBack && !member.isLost()) oldFailures.set(member, failedAt);
      }
      const answer = history.answers.find(({ check }) => !(check === JOINT_DRAIN_CHECK && drainsAllAtOnce));
      if (mustNotAsk && answer)
        log.violate(
          'no-needless-question',
          `Nothing has failed, but it took \`${answer.key}\`: ${answer.texts.join(' ')}`,
        );
      const end = history.lastScreens.shift();
      if (end && stopped.size > 0) judgeEnd(end().filter((line) => !ABOUT_THE_PAST.test(line)));
    },
  };
};

const times = () => new Map<Member, number>();
