import { listNames } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, msg } from '../../base/text/message.ts';
import { describeHolders, holdersOf } from '../../cluster/address-holders.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import { type ExposedAddress, listExposed } from '../../cluster/containers/exposed.ts';
import {
  cutOffBy,
  type NarrowExposure,
  narrowExposure,
  narrowExposures,
  releaseCommand,
  subnetOf,
  widened,
} from '../../cluster/exposures.ts';
import { quote } from '../../remote/quote.ts';
import { weaveOn } from '../../remote/typed-line.ts';
import { adviceWithCommands, type FindingContext, findingAbout, repairOn } from '../finding.ts';

// Findings about the addresses that hosts take for themselves by `weave expose`. The connection test shares the
// `describe…` functions.

/** `weave hide` also deletes the host's name. Of several addresses, it is not known which one had it. */
function exposeCommand(view: ClusterView, { host, dnsNames: [name] }: ExposedAddress, cidr: string): string {
  const isOnlyAddress = listExposed(view).filter((one) => one.host === host).length === 1;
  const words = [cidr, ...(name && isOnlyAddress ? ['-h', name] : [])];
  return `${weaveOn(view, host)} expose ${words.map(quote).join(' ')}`;
}

/** Says that a host has lost an address of `weave expose`, and how it gets it back. */
export const describeLostExposure = (view: ClusterView, lost: ExposedAddress) => {
  const { host, cidr, ip } = lost;
  const holders = holdersOf(view, ip);
  const narrow = narrowExposure(view, lost);
  const loss = {
    title: msg`${hostRef(host)} has lost ${ip}, its address of weave expose`,
    because: joinMessages([
      'Weave keeps the address for the host after a reboot or weave hide, but does not put it on the bridge again.',
      ...(narrow ? [`Its prefix was too narrow for the containers in ${narrow.wider}.`] : []),
    ]),
  };
  if (holders.length > 0)
    return {
      ...loss,
      remedy: msg`It is now the address of ${describeHolders(holders)}, so expose the host at another one.`,
    };
  const release = releaseCommand(view, lost, weaveOn(view, host));
  const orRelease =
    release && adviceWithCommands('If the host no longer needs it, release it instead:', [release]);
  return {
    ...loss,
    ...repairOn([host], {
      advice: msg`To get it back, run on ${hostRef(host)}, and add that to what runs at boot:`,
      commands: [exposeCommand(view, lost, narrow ? widened(narrow) : cidr)],
      afterwards: orRelease ?? undefined,
    }),
  };
};

/** Notes the addresses of `weave expose` that their hosts no longer have. */
export const reportLostExposures = (context: FindingContext) =>
  listExposed(context)
    .filter(({ isLost }) => isLost)
    .flatMap((lost) =>
      findingAbout([lost.host], {
        id: 'expose-lost',
        severity: 'info',
        subject: [lost.ip],
        ...describeLostExposure(context, lost),
      }),
    );

const LATER_HARM = {
  'no-container': 'That will cut off a container that gets an address in this part.',
  'no-masquerade': 'Masquerading is off there now, but the next start of weave turns it on.',
  'unfiltered-bridge': 'That will cut containers off once the host filters bridged packets (br_netfilter).',
} as const;

function describeHarm(narrow: NarrowExposure): string {
  const names = cutOffBy(narrow).flatMap(({ container }) => container?.name ?? []);
  if (names.length > 0) return `That cuts ${listNames(names)} off from containers in the rest of the subnet.`;
  return LATER_HARM[narrow.sparedBy ?? 'no-container'];
}

/** Says that a host exposes only a part of its containers' subnet, and how to end that. */
export const describeNarrowExposure = (view: ClusterView, narrow: NarrowExposure) => {
  const { host, cidr, wider } = narrow;
  const weave = weaveOn(view, host);
  return {
    title: msg`${hostRef(host)} exposes only ${subnetOf(cidr)} of the subnet ${wider}`,
    because: `Weave masquerades what enters or leaves that part over the host's bridge, and the answers find no way back. ${describeHarm(narrow)}`,
    ...repairOn([host], {
      advice: msg`Run on ${hostRef(host)}, and correct what exposes it at boot:`,
      commands: [releaseCommand(view, narrow, weave) ?? `${weave} hide ${cidr}`],
      afterwards: adviceWithCommands('If the host needs its address, then expose it with the whole subnet:', [
        exposeCommand(view, narrow, widened(narrow)),
      ]),
    }),
  };
};

/** Reports hosts that expose only a part of their containers' subnet. It is a note while no container is cut off. */
export const reportNarrowExposures = (context: FindingContext) =>
  narrowExposures(context).flatMap((narrow) =>
    findingAbout([narrow.host], {
      id: 'expose-narrow',
      severity: cutOffBy(narrow).length > 0 ? 'warning' : 'info',
      subject: [narrow.ip],
      ...describeNarrowExposure(context, narrow),
    }),
  );
