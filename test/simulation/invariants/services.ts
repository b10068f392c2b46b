import type { Log } from '../log.ts';
import type { Schedule, Verb } from '../schedule.ts';
import type { ServiceSpec } from '../services/traits.ts';
import type { Workloads } from '../services/workloads.ts';
import type { Host } from '../world/host.ts';
import type { Turn } from './commands.ts';
import { type History, named } from './history.ts';
import { type Member, membersOf } from './members.ts';

const HARMLESS: readonly Verb[] = [
  'service',
  'jobs',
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

/** Whether nothing fails or is deleted in this run, and its change is a plain restart. */
const isCalm = ({ traits, events }: Schedule): boolean =>
  traits.includes('services') &&
  events.every(({ verb, service }) => HARMLESS.includes(verb) && !(service && isFragile(service)));

/** Whether a sentence has the name of a replica, and that of its host. */
function mentions(text: string, { names, host }: Member): boolean {
  const words = text.split(/[\s(),:;]+/).map((word) => word.replace(/\.$/, ''));
  return words.some((word) => names.has(word)) && [host.id, ...host.words].some((one) => words.includes(one));
}

/** After so long, a replica that serves has recovered, and its next failure is a new one. */
const RECOVERY = 60_000;
/** The end of a change shows a reading that may be so old. */
const LAST_READING = 3_000;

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
  const [troubleSince, goneSince, wellSince, recoveredAt] = [times(), times(), times(), times()];
  /** The replicas that ran on their network until a stop of their host's weave. */
  const stopped = new Set<Member>();

  const wasNamed = (member: Member, { change }: Turn): boolean =>
    history.skipped.has(member.host.address) ||
    history.answers.some(
      ({ change: id, key, at, texts }) =>
        id === change.id &&
        (key === 's' || at >= (recoveredAt.get(member) ?? 0)) &&
        texts.some((text) => mentions(text, member)),
    );

  const couldBeKnown = (member: Member, { change, decidedAt = world.now }: Turn): boolean =>
    (troubleSince.get(member) ?? Infinity) < decidedAt &&
    (goneSince.get(member) ?? Infinity) > (history.openedAt.get(change.id) ?? 0);

  const judgeStop = (turn: Turn, own: Member) => {
    const all = members().filter(({ service }) => service === own.service);
    const needed = own.needed(all.length);
    const serving = all.filter((one) => one.serves());
    if (!own.serves() || serving.length < needed) return;
    const left = serving.filter((one) => one !== own).length;
    const unannounced = all.filter(({ host }) => !turn.outage?.includes(host.address));
    const count = (what: string) => log.count('stops under a service', what);
    if (unannounced.length < needed) return count('announced as its outage');
    if (left >= needed) return count('left it up');
    const out = unannounced.filter((one) => !one.serves());
    const unnamed = out.filter((one) => !wasNamed(one, turn));
    const overlooked = unnamed.filter((one) => couldBeKnown(one, turn));
    if (out.length > 0 && overlooked.length === 0)
      return count(unnamed.length > 0 ? 'ended it with no sign in Docker' : 'ended it after a question');
    const cause = overlooked.map((one) => `its replica on ${one.host.id} (${one.state()})`).join(' or ');
    log.violate(
      'service-kept',
      `${turn.who} stopped weave on ${own.host.id}, which ended ${own.service}. No question had named ${cause || 'the outage'}.`,
    );
  };

  const judgeEnd = (texts: readonly string[]): void => {
    const lost = [...stopped].filter(
      (one) =>
        one.isLost() &&
        history.members.has(one.host.address) &&
        (troubleSince.get(one) ?? Infinity) < world.now - LAST_READING &&
        !mentions(texts.join(' '), one),
    );
    if (lost[0])
      log.violate(
        'loss-named',
        `The end doesn't name ${lost[0].service} on ${named([lost[0].host])} (${lost[0].state()}): ${texts.join(' ')}`,
      );
    stopped.clear();
  };

  return {
    sent: (turn: Turn, host: Host, name: string): void => {
      if (!/^(?:unit|weave)-(?:stop|restart|reset)$/.test(name)) return;
      for (const [member, since] of wellSince)
        if (world.now - since > RECOVERY) recoveredAt.set(member, world.now);
      for (const own of members().filter((one) => one.host === host)) {
        judgeStop(turn, own);
        if (!own.isLost()) stopped.add(own);
      }
    },
    follow: (): void => {
      for (const member of members()) {
        const track = (since: Map<Member, number>, isSo: boolean) =>
          isSo ? since.set(member, since.get(member) ?? world.now) : since.delete(member);
        track(troubleSince, member.showsTrouble());
        track(goneSince, member.hasLeftNoTrace());
        track(wellSince, member.serves() && !troubleSince.has(member));
      }
      const [answer] = history.answers;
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
