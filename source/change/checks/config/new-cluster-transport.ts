import { listHosts } from '../../../base/text/formatting.ts';
import { type Message, msg } from '../../../base/text/message.ts';
import { withVariable } from '../../../host/files/environment-edit.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { NO_FASTDP, wouldFallBack } from '../../../host/startup/bridge-obstacles.ts';
import { withCopiedFiles } from '../../../host/startup/copied-files.ts';
import { launchVariable } from '../../../host/startup/startup.ts';
import { defineState, flagField, type SavedState } from '../../saved-state.ts';
import type { CheckContext } from '../check.ts';
import { hostsWhere, lookUpHost } from '../host-lookup.ts';
import { hostWithMostSettings } from './new-cluster-files.ts';

// A new cluster uses sleeve on all hosts if one has no openvswitch. A mixed one would have two MTUs.

const state = defineState({ usesSleeve: flagField('no-fastdp') });

/** Returns the hosts that can't have the fast datapath which the files of the new cluster ask for. */
function hostsWithoutFastdp(context: CheckContext, ids: readonly HostAddress[]): readonly HostAddress[] {
  const from = hostWithMostSettings(context, ids);
  const source = from === null ? null : lookUpHost(context, from).facts;
  return hostsWhere(context, ids, (facts) => wouldFallBack(source ? withCopiedFiles(facts, source) : facts));
}

/** Whether the new cluster will have no fast datapath. */
export const usesOnlySleeve = (context: CheckContext, ids: readonly HostAddress[]): boolean =>
  hostsWithoutFastdp(context, ids).length > 0 ||
  hostsWhere(context, ids, (facts) => launchVariable(facts, NO_FASTDP)).length > 0;

export const captureTransport = (context: CheckContext, ids: readonly HostAddress[]): SavedState =>
  hostsWithoutFastdp(context, ids).length > 0 ? state.write({ usesSleeve: true }) : {};

/** Returns the text of a new environment file with what `captureTransport` has found. */
export const withTransport = (text: string, saved: SavedState): string =>
  state.read(saved).usesSleeve ? withVariable(text, NO_FASTDP, '1') : text;

/** Returns the line of the plan about that. */
export function describeTransport(context: CheckContext, ids: readonly HostAddress[]): readonly Message[] {
  const lacking = hostsWithoutFastdp(context, ids);
  if (lacking.length === 0) return [];
  return [
    msg`The kernel of ${listHosts(lacking)} has no openvswitch, so all hosts get ${NO_FASTDP}=1 and use the slower sleeve. For fast datapath, install that module first.`,
  ];
}
