import { groupsBy } from '../../base/majority.ts';
import { endSentence, listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { type Check, type CheckContext, checkOn, onlyInPlan, readsOn } from '../checks/check.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { warn } from '../checks/result.ts';
import { changeState, type SavedState } from '../saved-state.ts';
import { listSome } from './additions/describe.ts';
import { isInTurn } from './baseline.ts';
import { compareOn } from './compare.ts';
import { decisionState, isAccepted, type NamedOnHost, saveDecision } from './decisions.ts';
import { isAbsence } from './health.ts';
import { listApplications } from './list.ts';
import { findAtStake, findOut, findUnattended, type OutApplication, TIES } from './out-elsewhere.ts';
import { whyUnlisted } from './running.ts';
import { workloadOn } from './workload.ts';

// Warns before a stop of what is out elsewhere, and of hosts whose applications are not known.

/** The name under which a person accepts that the applications of a host are not known. */
const UNLISTED = '*';

type Risks = {
  readonly out: readonly OutApplication[];
  readonly unlisted: readonly (NamedOnHost & { readonly because: string })[];
};

/** The hosts of each step that stops or resets weave. */
type Stops = readonly (readonly HostAddress[])[];

/** Whether a stop of weave there takes anything away that runs now, or that may. */
export function hasAnythingAtStake(context: CheckContext, id: HostAddress): boolean {
  const { container, report } = lookUpHost(context, id);
  const weaveRuns = container ? container.status === 'running' : report !== null;
  return (
    weaveRuns && (listApplications(workloadOn(context, id)).length > 0 || whyUnlisted(context, id) !== null)
  );
}

function findRisks(
  context: CheckContext,
  stops: Stops,
  peers: readonly HostAddress[],
  find: typeof findOut,
): Risks {
  const stakes = stops
    .filter((hosts) => hosts.some((id) => hasAnythingAtStake(context, id)))
    .map((hosts) => ({ hosts, atStake: hosts.flatMap((id) => findAtStake(context, id)) }));
  const out = peers.flatMap((id) => {
    const others = stakes.filter(({ hosts }) => !hosts.includes(id));
    return others.length > 0
      ? find(
          context,
          id,
          others.flatMap(({ atStake }) => atStake),
        )
      : [];
  });
  const unlisted = (stakes.length > 0 ? peers : []).flatMap((host) => {
    const because = whyUnlisted(context, host);
    return because === null ? [] : { host, name: UNLISTED, because };
  });
  return { out, unlisted };
}

const MAX_DESCRIBED = 3;
const MAX_NAMED = 20;

const TIE_WORDS = { connection: 'is connected to', name: 'is named like', image: 'has the same image as' };

const rank = ({ tie }: OutApplication): number => (tie ? TIES.indexOf(tie.by) : TIES.length);

function describeOut(out: readonly OutApplication[]): readonly Message[] {
  if (out.length === 0) return [];
  const sorted = out.toSorted((a, b) => rank(a) - rank(b));
  const described = sorted
    .slice(0, MAX_DESCRIBED)
    .flatMap(({ host, name, says, tie }) => [
      endSentence(msg`${name} on ${hostRef(host)} ${says}`),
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
  ];
}

const describeUnlisted = (unlisted: Risks['unlisted']): readonly Message[] =>
  groupsBy(unlisted, ({ because }) => because).map(
    (same) =>
      msg`Which units and containers run on ${listHosts(same.map(({ host }) => host))} is not known, because ${same[0].because}. A replica there may be out already, and what stops with weave may stay stopped. Check systemctl and docker ps there.`,
  );

/** A check of risks, and what to save once a person has accepted its warning. */
export type Guard = { readonly check: Check; readonly accept: (context: CheckContext) => SavedState };

function guard(id: string, peers: readonly HostAddress[], risksIn: (context: CheckContext) => Risks): Guard {
  const all = ({ out, unlisted }: Risks) => [...out, ...unlisted];
  const check = checkOn(
    readsOn(peers, 'applications'),
    id,
    'No application is out on another host',
    (context) => {
      const risks = risksIn(context);
      const names = all(risks).map(({ host, name }) => `${host} ${name}`);
      if (names.length === 0) return null;
      const text = joinMessages([...describeOut(risks.out), ...describeUnlisted(risks.unlisted)]);
      return { ...warn(text), varies: true, key: names.sort().join() };
    },
  );
  return {
    check: onlyInPlan(check),
    accept: (context) => saveDecision(context.saved, 'accepted', all(risksIn(context))),
  };
}

/** Guards all stops of a change in its plan. A host that doesn't answer has a warning of its own there. */
export const planGuard = (stops: Stops, peers: readonly HostAddress[]): Guard =>
  guard('out-elsewhere', peers, (context) =>
    findRisks(
      context,
      stops,
      peers.filter((id) => lookUpHost(context, id).facts !== null),
      findOut,
    ),
  );

/** Guards one stop against what nobody has accepted yet. */
export const stopGuard = (own: readonly HostAddress[], peers: readonly HostAddress[]): Guard =>
  guard('newly-out', peers, (context) => {
    const { saved } = context;
    const { absentPeers = [] } = changeState.read(saved);
    // A change may stop several hosts before it starts any, and its plan has announced that.
    const looked = peers.filter(
      (id) => own.includes(id) || !(absentPeers.includes(id) || isInTurn(saved, id)),
    );
    const { out, unlisted } = findRisks(context, [own], looked, findUnattended);
    const isNew = (risk: NamedOnHost) => !isAccepted(saved, risk);
    return { out: out.filter(isNew), unlisted: unlisted.filter(isNew) };
  });

/** Withdraws the acceptance of what has recovered on a host, so that its next failure asks anew. */
export function forgetRecovered(context: CheckContext, id: HostAddress): SavedState {
  const { accepted } = decisionState.read(context.saved, id);
  if (accepted === undefined || whyUnlisted(context, id) !== null) return {};
  const workload = workloadOn(context, id);
  const hasRecovered = (name: string) =>
    listApplications(workload).some((one) => one.name === name && one.mark !== 'broken') &&
    !workload.containers?.some((one) => one.name === name && one.health === 'starting') &&
    !compareOn(context, id).some(
      ({ application, verdict }) => application.name === name && isAbsence(verdict),
    );
  return decisionState.write(
    { accepted: accepted.filter((name) => name !== UNLISTED && !hasRecovered(name)) },
    id,
  );
}
