import { hostsWithVerb } from '../../base/text/formatting.ts';
import { msg } from '../../base/text/message.ts';
import { CHANGE_PASSWORD, WHERE_IT_STAYS } from '../../change/steps/password-outside.ts';
import { isFollowed } from '../../cluster/members/change-order.ts';
import type { Decision } from '../../cluster/members/decisions.ts';
import { loggedChanges } from '../../host/host-state.ts';
import type { FindingContext, RawFinding } from '../finding.ts';

/** Whether the password has changed since a removal. The peers' backups tell best, since people also change it by hand. */
function hasPasswordChanged({ peers, roster }: FindingContext, removal: Decision): boolean {
  const answers = peers.map(({ host }) => loggedChanges(host).find(({ id }) => id === removal.id)?.password);
  if (answers.some(Boolean)) return !answers.includes('same');
  const { finished, order } = roster.decisions.logs;
  return isFollowed(
    order,
    removal,
    finished.filter(({ setsPassword }) => setsPassword),
  );
}

/** Notes the hosts that have left the cluster since it has its password. The peers' audit logs tell every console. */
export function reportPasswordOutside(context: FindingContext): readonly RawFinding<'password-outside'>[] {
  const { peers, roster, changing } = context;
  if (!peers.some(({ report }) => report?.encryption)) return [];
  const isOut = ({ host, intent }: Decision) =>
    intent === 'leave' && !changing.includes(host) && !peers.some(({ id }) => id === host);
  const hosts = [...roster.decisions.byHost.values()]
    .filter((decision) => isOut(decision) && !hasPasswordChanged(context, decision))
    .map(({ host }) => host);
  if (hosts.length === 0) return [];
  return [
    {
      id: 'password-outside',
      severity: 'info',
      peers: [],
      subject: hosts,
      aliases: hosts,
      title: msg`${hostsWithVerb(hosts, 'was', 'were')} removed, and may still know the password`,
      because: `It stays in ${WHERE_IT_STAYS}. Whoever has it can join the network.`,
      remedy: CHANGE_PASSWORD,
    },
  ];
}
