import { groupsBy } from '../../base/majority.ts';
import { endSentence, listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { Unknown } from '../../host/facts/known.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Check, type CheckContext, checkOn, onlyInPlan, readsOn } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { mergeIssues } from '../checks/merge-results.ts';
import { asResult, block, type CheckIssue, isBlocking, warn } from '../checks/result.ts';
import { applicationsOn, whyUnlisted } from '../checks/running.ts';
import { decisionState, isAccepted, isWaived, type NamedOnHost, saveDecision } from '../decisions.ts';
import { describeDebt } from '../hooks/debt.ts';
import { hooksOn } from '../hooks/state.ts';
import { savedOutages } from '../outages/outages.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { listSome } from './additions/describe.ts';
import { isInTurn } from './baseline.ts';
import { compareOn } from './compare.ts';
import { isAbsence } from './health.ts';
import { listApplications } from './list.ts';
import {
  applicationsAtStake,
  findAtStake,
  findOut,
  findOutDuringChange,
  type OutApplication,
  TIES,
} from './out-elsewhere.ts';
import { workloadOn } from './workload.ts';

// Holds a stop back while something is out elsewhere: an application, a drained host, or what can't be read.

/** The name under which a person accepts that the applications of a host are not known. */
const UNLISTED = '*';

/** The same for a host that owes its hook after-start. */
const DRAINED = '*drained';

/** The same for a host whose proxy has clients that are not known. */
const CLIENTS = '*clients';

type Risks = {
  readonly out: readonly OutApplication[];
  readonly drained: readonly NamedOnHost[];
  readonly unlisted: readonly (NamedOnHost & { readonly because: string })[];
  readonly clients: readonly (NamedOnHost & { readonly why: Unknown })[];
};

/** The hosts of each step that stops or resets weave. */
type Stops = readonly (readonly HostAddress[])[];

function runsWeave(context: CheckContext, id: HostAddress): boolean {
  const { container, report } = lookUpHost(context, id);
  return container ? container.status === 'running' : report !== null;
}

/** Says why the clients of a host's proxy are not known. A plan may go by the likely ones, since the change reads them all. */
function whyNoClients(context: CheckContext, id: HostAddress): Unknown | null {
  const facts = applicationsOn(context, id);
  if (facts === undefined || facts.proxyClients.known || !runsWeave(context, id)) return null;
  const { proxyClients, likelyClients } = facts;
  return proxyClients.reason === 'would-load' && likelyClients.length > 0 ? null : proxyClients;
}

/** Whether a stop of weave there takes anything away that runs now, or that may. */
export const hasAnythingAtStake = (context: CheckContext, id: HostAddress): boolean =>
  runsWeave(context, id) &&
  (applicationsAtStake(context, id).length > 0 ||
    (whyUnlisted(context, id) ?? whyNoClients(context, id)) !== null);

/** A drained host matters to any stop, since its hooks may serve what no list of applications has. */
const findDrained = (context: CheckContext, stops: Stops, peers: readonly HostAddress[]): Risks['drained'] =>
  peers
    .filter((id) => hooksOn(context, id)?.debt)
    .filter((id) =>
      stops.some((hosts) => !hosts.includes(id) && hosts.some((one) => runsWeave(context, one))),
    )
    .map((host) => ({ host, name: DRAINED }));

function findRisks(
  context: CheckContext,
  stops: Stops,
  peers: readonly HostAddress[],
  find: typeof findOut,
): Omit<Risks, 'drained'> {
  const stakes = stops
    .filter((hosts) => hosts.some((id) => hasAnythingAtStake(context, id)))
    .map((hosts) => ({ hosts, atStake: hosts.flatMap((id) => findAtStake(context, id)) }));
  const out = peers.flatMap((id) => {
    const others = stakes.filter(({ hosts }) => !hosts.includes(id));
    const atStake = others.flatMap((other) => other.atStake);
    return others.length > 0 ? find(context, id, atStake) : [];
  });
  const unlisted = (stakes.length > 0 ? peers : []).flatMap((host) => {
    const because = whyUnlisted(context, host);
    return because === null ? [] : { host, name: UNLISTED, because };
  });
  const clients = [...new Set(stops.flat())].flatMap((host) => {
    const why = whyUnlisted(context, host) === null && whyNoClients(context, host);
    return why ? { host, name: CLIENTS, why } : [];
  });
  return { out, unlisted, clients };
}

const MAX_DESCRIBED = 3;
const MAX_NAMED = 20;

const TIE_WORDS = { connection: 'is connected to', name: 'is named like', image: 'has the same image as' };

const rank = ({ tie }: OutApplication): number => (tie ? TIES.indexOf(tie.by) : TIES.length);

const describeState = ({ host, name, verdict }: OutApplication): Message =>
  endSentence(msg`${name} on ${hostRef(host)} ${verdict.says}`);

function describeOut(out: readonly OutApplication[]): readonly Message[] {
  if (out.length === 0) return [];
  const sorted = out.toSorted((a, b) => rank(a) - rank(b));
  const described = sorted
    .slice(0, MAX_DESCRIBED)
    .flatMap(({ tie, ...one }) => [
      describeState(one),
      ...(tie ? [msg`It ${TIE_WORDS[tie.by]} ${tie.name} on ${hostRef(tie.host)}.`] : []),
    ]);
  const rest = groupsBy(sorted.slice(MAX_DESCRIBED), ({ host }) => host).map(
    (same) =>
      msg`${listSome(
        same.map(({ name }) => name),
        MAX_NAMED,
        ', ',
      )} on ${hostRef(same[0].host)}`,
  );
  const them = out.length === 1 ? 'it' : 'them';
  return [
    ...described,
    ...(rest.length > 0 ? [msg`These are out, too: ${joinMessages(rest, '; ')}.`] : []),
    `If this change takes another replica away, the service may stop. Repair ${them} first, or accept to go on without ${them}.`,
    ...(out.some(({ isStopped }) => isStopped)
      ? ['If a container is only left over, docker rm ends this question.']
      : []),
  ];
}

const describeUnlisted = (unlisted: Risks['unlisted']): readonly Message[] =>
  groupsBy(unlisted, ({ because }) => because).map(
    (same) =>
      msg`Which units and containers run on ${listHosts(same.map(({ host }) => host))} is not known, because ${same[0].because}. A replica there may be out already, and what stops with weave may stay stopped. Check systemctl and docker ps there.`,
  );

const describeClients = (clients: Risks['clients']): readonly Message[] =>
  groupsBy(clients, ({ why }) => why.because).map((same) => {
    const { because, reason } = same[0].why;
    const outlook =
      reason === 'would-load'
        ? 'Some do, and will lose their connection. The change names them before it stops weave.'
        : 'A unit that does may fail when weave stops, and stay stopped. Check systemctl --failed there afterwards.';
    return msg`Which programs use weave's proxy on ${listHosts(same.map(({ host }) => host))} is not known, because ${because}. ${outlook}`;
  });

/** A check of risks, and what to save once a person has accepted its warning. */
export type Guard = { readonly check: Check; readonly accept: (context: CheckContext) => SavedState };

/** `whilePassing` says what the check makes of applications that only need time. Nobody accepts those. */
function guard(
  id: string,
  peers: readonly HostAddress[],
  risksIn: (context: CheckContext) => Risks,
  whilePassing: (passing: readonly OutApplication[], context: CheckContext) => CheckIssue,
): Guard {
  const lasting = ({ out }: Risks) => out.filter(({ isPassing }) => !isPassing);
  const all = (risks: Risks) => [...lasting(risks), ...risks.drained, ...risks.unlisted, ...risks.clients];
  const check = checkOn(
    readsOn(peers, 'applications'),
    id,
    'No application is out on another host',
    (context) => {
      const risks = risksIn(context);
      const passing = whilePassing(
        risks.out.filter(({ isPassing }) => isPassing),
        context,
      );
      const names = all(risks).map(({ host, name }) => `${host} ${name}`);
      if (names.length === 0) return passing;
      const debts = risks.drained.flatMap(({ host }) => {
        const config = lookUpHost(context, host).state?.peer;
        return config
          ? describeDebt(context, config)
          : msg`${hostRef(host)} still owes its hook after-start.`;
      });
      const text = joinMessages([
        ...describeOut(lasting(risks)),
        ...describeUnlisted(risks.unlisted),
        ...describeClients(risks.clients),
        ...debts,
      ]);
      const warning = { ...warn(text), varies: true, key: names.sort().join() } as const;
      return passing !== null && isBlocking(asResult(passing)) ? passing : warning;
    },
  );
  return {
    check: onlyInPlan(check),
    accept: (context) => saveDecision(context.saved, 'accepted', all(risksIn(context))),
  };
}

function announceWait(passing: readonly OutApplication[]): CheckIssue {
  const starting = passing.filter(({ verdict }) => verdict.state !== 'unproved');
  if (starting.length === 0) return null;
  const states = joinMessages(starting.slice(0, MAX_DESCRIBED).map(describeState));
  const text = msg`${states} The change stops no other peer until ${starting.length === 1 ? 'that is' : 'these are'} well.`;
  return { ...warn(text), varies: true, isAwaitedLater: true };
}

/** Guards all stops of a change in its plan. A host that doesn't answer has a warning of its own there. */
export const planGuard = (stops: Stops, peers: readonly HostAddress[]): Guard =>
  guard(
    'out-elsewhere',
    peers,
    (context) => {
      const read = peers.filter((id) => lookUpHost(context, id).facts !== null);
      return { ...findRisks(context, stops, read, findOut), drained: findDrained(context, stops, read) };
    },
    announceWait,
  );

const awaitAll = (passing: readonly OutApplication[], { saved }: CheckContext): CheckIssue =>
  mergeIssues(
    passing.flatMap((one) => {
      const { host, name, verdict } = one;
      const seemsWell = verdict.state === 'unproved';
      if (seemsWell && isWaived(saved, host, name)) return [];
      return { ...block(describeState(one)), awaited: { host, name, hasFailed: false, seemsWell } };
    }),
  );

/** Guards one stop against what nobody has accepted yet. A repair waits for nothing, and so asks about more. */
export const stopGuard = (
  own: readonly HostAddress[],
  peers: readonly HostAddress[],
  isRepair = false,
): Guard =>
  guard(
    'newly-out',
    peers,
    (context) => {
      const { saved } = context;
      const { absentPeers = [] } = changeState.read(saved);
      const present = peers.filter((id) => own.includes(id) || !absentPeers.includes(id));
      // A change may stop several hosts before it starts any, and its plan has announced that.
      const looked = present.filter((id) => own.includes(id) || isRepair || !isInTurn(saved, id));
      const isStopped = (id: HostAddress) =>
        !runsWeave(context, id) && savedOutages(saved).some(({ host, open }) => host === id && open);
      const { out, unlisted, clients } = findRisks(context, [own], looked, (...given) =>
        findOutDuringChange(...given, !isRepair),
      );
      const drained = findDrained(
        context,
        [own],
        present.filter((id) => !isStopped(id)),
      );
      const isNew = (risk: NamedOnHost) => !isAccepted(saved, risk);
      return {
        out: out.filter(isNew),
        drained: drained.filter(isNew),
        unlisted: unlisted.filter(isNew),
        clients: clients.filter(isNew),
      };
    },
    awaitAll,
  );

/** Withdraws the acceptance of what has recovered on a host, so that its next failure asks anew. */
export function forgetRecovered(context: CheckContext, id: HostAddress): SavedState {
  const { accepted } = decisionState.read(context.saved, id);
  if (accepted === undefined || whyUnlisted(context, id) !== null) return {};
  const workload = workloadOn(context, id);
  const hasRecovered = (name: string) =>
    name === DRAINED
      ? hooksOn(context, id)?.debt === null
      : listApplications(workload).some((one) => one.name === name && one.mark !== 'broken') &&
        !workload.containers?.some((one) => one.name === name && one.health === 'starting') &&
        !compareOn(context, id).some(
          ({ application, verdict }) => application.name === name && isAbsence(verdict),
        );
  return decisionState.write(
    { accepted: accepted.filter((name) => name !== UNLISTED && !hasRecovered(name)) },
    id,
  );
}
