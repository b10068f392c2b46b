import { clean } from '../../base/text/clean.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { commandLines, hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { type HostKeyFault, PRINT_HOST_KEYS, WHY_KEY_CHANGES } from '../../host/connection-problem.ts';
import type { HostState } from '../../host/host-state.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { adviceWithCommands, findingAbout } from '../finding.ts';

// Findings about hosts and jump hosts that answer, but whose key for SSH is not the one in known_hosts.

type Refused = HostKeyFault & { readonly id: HostAddress; readonly isOfJumpHost: boolean };

/** Returns why the key of a host or its jump host was refused; undefined if neither was. */
export const hostKeyFault = ({ poll }: HostState): HostKeyFault | undefined =>
  poll?.kind === 'silent' ? poll.why.hostKey : undefined;

/** The most hosts whose fingerprints and commands a finding lists. */
const MAX_SHOWN = 3;

const describeShown = (refused: readonly Refused[]): Message =>
  joinMessages(refused.map(({ id, evidence }) => msg`${hostRef(id)} showed ${clean(evidence, 1000)}`));

const compareThen = (next: string, refused: readonly Refused[]): Message => {
  const commands = refused.flatMap((one) => one.commands);
  const host = refused.some(({ isOfJumpHost }) => isOfJumpHost) ? 'jump host' : 'host';
  const compare = msg`Compare the fingerprint with what this prints on the ${host}:${commandLines([PRINT_HOST_KEYS])}`;
  return msg`${compare}${adviceWithCommands(next, commands)}`;
};

const TEXTS = {
  changed: {
    is: ['has changed', 'have changed'],
    because: WHY_KEY_CHANGES,
    remedy: (refused: readonly Refused[]) =>
      compareThen(
        'If it is the same, remove the old key on your machine, and accept the new one at the next login:',
        refused,
      ),
  },
  unknown: {
    is: ['is not known', 'are not known'],
    because: 'Nothing was sent.',
    remedy: (refused: readonly Refused[]) => compareThen('If it is the same, then log in once:', refused),
  },
  revoked: {
    is: ['is revoked', 'are revoked'],
    because: 'Nothing was sent.',
    remedy: () => 'Do not connect before its owner has explained this.',
  },
} as const satisfies Record<HostKeyFault['is'], unknown>;

const reportOwnKeys = (all: readonly Refused[], afterwards: Message) =>
  [...Map.groupBy(all, ({ is }) => is)].flatMap(([reason, refused]) => {
    const { is, because, remedy } = TEXTS[reason];
    const shown = refused.slice(0, MAX_SHOWN);
    const more = refused.length > MAX_SHOWN ? ' The other hosts are shown once these are done.' : '';
    const [keys, verb] = refused.length === 1 ? ['key', is[0]] : ['keys', is[1]];
    return findingAbout(refused, {
      id: 'unseen',
      denies: 'login',
      subject: [`${reason}-key`, ...refused.map(({ id }) => id)],
      title: msg`The host ${keys} of ${listHosts(refused)} ${verb}`,
      because: msg`${describeShown(shown)} ${because}${more}`,
      remedy: msg`${remedy(shown)}${afterwards}`,
    });
  });

const reportJumpHostKeys = (all: readonly Refused[], afterwards: Message) =>
  [...Map.groupBy(all, ({ name }) => clean(name, 253))].flatMap(([name, behind]) => {
    const [key] = behind;
    if (key === undefined) return [];
    const { is, because, remedy } = TEXTS[key.is];
    return findingAbout(behind, {
      id: 'unseen',
      denies: 'login',
      subject: [`${key.is}-jump-key`, ...behind.map(({ id }) => id)],
      title: `The host key of the jump host ${name} ${is[0]}`,
      because: msg`${name} showed ${clean(key.evidence, 1000)} ${because} The console can't reach ${listHosts(behind)} without it.`,
      remedy: msg`${remedy([key])}${afterwards}`,
    });
  });

/** Reports the refused keys on the way to these hosts, with one finding for each reason and jump host. `afterwards` ends its advice. */
export const reportHostKeys = (
  hosts: readonly { readonly id: HostAddress; readonly host: HostState }[],
  afterwards: Message = '',
) => {
  const all = hosts.flatMap(({ id, host }) => {
    const fault = hostKeyFault(host);
    const isOfJumpHost = host.poll?.kind === 'silent' && host.poll.why.unasked === true;
    return fault ? { ...fault, id, isOfJumpHost } : [];
  });
  const { own = [], jump = [] } = Object.groupBy(all, ({ isOfJumpHost }) => (isOfJumpHost ? 'jump' : 'own'));
  return [...reportOwnKeys(own, afterwards), ...reportJumpHostKeys(jump, afterwards)];
};
