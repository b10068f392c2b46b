import { hostsWithVerb } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import type { Millis } from '../../base/time.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import { isUnreachable } from '../engine/absence.ts';
import type { Run } from '../engine/run.ts';
import { seemsDead } from '../history/next-change.ts';
import { currentOutages } from '../history/outages.ts';
import { criticalLine, type DraftLine, indentedLine, type PanelAction, warningLine } from './panel.ts';

/** A reason why a change may not go on without a person. */
export type Obstacle = {
  readonly text: Message;
  /** The evidence, and what to do. */
  readonly details?: readonly Message[];
  /** The hosts whose silence it explains. */
  readonly explains?: readonly HostAddress[];
  readonly hasFailed?: boolean;
  readonly actions?: readonly PanelAction[];
};

/** What a wait may need of its hosts. Each includes those before it. */
export const NEEDS = ['login', 'docker', 'links', 'applications'] as const;
export type Need = (typeof NEEDS)[number];

/** What a change needs of which hosts, and since when. */
export type Demand = {
  readonly hosts: readonly HostAddress[];
  readonly needs: Need;
  readonly since: Millis;
};

/** Returns the problems of the cluster that stand in the way of a demand. The findings know them. */
export type FindObstacles = (demand: Demand) => readonly Obstacle[];

export const obstacleLines = (obstacles: readonly Obstacle[]): readonly DraftLine[] =>
  obstacles.flatMap(({ text, details = [], hasFailed }) => [
    hasFailed ? criticalLine(text) : warningLine(text),
    ...details.map((detail) => indentedLine(detail)),
  ]);

/** Says how a host fails, as the dashboard would. */
function describeSilentHost(run: Run, id: HostAddress): Message {
  const { context } = run;
  // No peer sees a host that has missed a new password, although it runs.
  const mayHaveMissedRestart = currentOutages(run).some(({ host, isTogether }) => host === id && isTogether);
  if (context === null || (seemsDead(context.view, id) && !mayHaveMissedRestart))
    return msg`${hostRef(id)} is down.`;
  if (isUnreachable(context, id))
    return msg`SSH doesn't reach ${hostRef(id)}, but weave may still run there.`;
  return msg`Weave on ${hostRef(id)} doesn't answer: ${lookUpHost(context, id).silence ?? 'no reply'}.`;
}

/** Returns the obstacle that these hosts are silent, except for those of which a cause is `known`. */
export function silenceOf(
  run: Run,
  silent: readonly HostAddress[],
  known: readonly Obstacle[],
  { canGoOn }: { readonly canGoOn: boolean },
): readonly Obstacle[] {
  const hosts = silent.filter((id) => !known.some(({ explains }) => explains?.includes(id)));
  const [first] = hosts;
  if (first === undefined) return [];
  const problem =
    hosts.length === 1
      ? describeSilentHost(run, first)
      : msg`${hostsWithVerb(hosts, "doesn't", "don't")} answer.`;
  const it = hosts.length === 1 ? 'it' : 'them';
  const otherwise = canGoOn ? `, or go on without ${it}` : '';
  return [{ text: msg`${problem} This step waits for ${it}. Bring ${it} back${otherwise}.` }];
}
