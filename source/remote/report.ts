import type { Millis } from '../base/time.ts';
import { formatHostPort, type HostConfig } from '../host/inventory.ts';
import { MOST_FLOWS } from '../weave/report-schema.ts';
import { IS_SLEEVE, SUMMARY_TEMPLATE } from '../weave/report-summary.ts';
import { type Command, sudoModeFor } from './command.ts';
import { scripts } from './scripts.ts';
import { unitName } from './unit.ts';

// Builds the requests for weave's status report. Weave formats the report by a Go template in the URL, which lets the
// console ask for only the fields that it reads. A link between peers uses either fast datapath (fastdp), which
// forwards in the kernel by rules called flows, or sleeve, the slower fallback in user space.

/**
 * The part of `PROJECTION` with the flows of fast datapath. They are many, and matter only while a link uses sleeve.
 */
const FLOWS = [
  // $s: whether any link uses sleeve.
  `{{$s := false}}{{range .Router.Connections}}{{if ${IS_SLEEVE}}}{{$s = true}}{{end}}{{end}}`,
  '{{if $s}}{{with .Router.OverlayDiagnostics}}{{with .fastdp}}"OverlayDiagnostics":{"fastdp":{"Flows":[',
  // The first flows, each with its Ethernet key and its actions.
  `{{range $i, $f := .Flows}}{{if lt $i ${MOST_FLOWS}}}{{if $i}},{{end}}{"FlowKeys":[""{{range .FlowKeys}}`,
  '{{if eq (printf "%T" .) "odp.EthernetFlowKey"}},{{json (print .)}}{{end}}{{end}}],',
  '"Actions":[{{json (print .Actions)}}]}{{end}}{{end}}',
  ']}},{{end}}{{end}}{{end}}',
].join('');

/**
 * A Go text/template for a small report as JSON. It leaves out Peers[].Connections, which grow with the square of
 * the cluster, and Peers[].UID. Tested with weave 2.8.1 on ports 6782 and 6784.
 */
export const PROJECTION: string = [
  '{"Ready":{{json .Ready}},"Version":{{json .Version}},"Router":{',
  '"Name":{{json .Router.Name}},',
  '"NickName":{{json .Router.NickName}},',
  '"Encryption":{{json .Router.Encryption}},',
  '"ProtocolMinVersion":{{json .Router.ProtocolMinVersion}},',
  '"ProtocolMaxVersion":{{json .Router.ProtocolMaxVersion}},',
  '"PeerDiscovery":{{json .Router.PeerDiscovery}},',
  '"TerminationCount":{{json .Router.TerminationCount}},',
  '"Interface":{{json .Router.Interface}},',
  FLOWS,
  '"Targets":{{json .Router.Targets}},',
  '"Connections":{{json .Router.Connections}},',
  '"Peers":[{{range $i, $p := .Router.Peers}}{{if $i}},{{end}}',
  '{"Name":{{json $p.Name}},"NickName":{{json $p.NickName}}}{{end}}',
  ']},"IPAM":{{json .IPAM}}}',
].join('');

/** The header without which weave sends no JSON. A request with neither the header nor a format fails. */
export const ACCEPT_JSON: Readonly<Record<string, string>> = { Accept: 'application/json' };

/** The URL path of the whole report. The request needs `ACCEPT_JSON`. */
export const FULL_PATH = '/report';

/** Returns the URL path of the report in this format. With an Accept header, weave would ignore the format. */
export const pathWithFormat = (template: string): string =>
  `${FULL_PATH}?format=${encodeURIComponent(template)}`;

/** The URL path of the small report, `PROJECTION`. */
export const projectionPath = pathWithFormat(PROJECTION);

/** The URL path at which weave returns its report formatted by `SUMMARY_TEMPLATE`. */
export const summaryPath = pathWithFormat(SUMMARY_TEMPLATE);

/**
 * Builds the command that gets weave's report by curl, on the host or in weave's container: see `scripts/report.sh`.
 * `full` asks for the whole report instead of `PROJECTION`.
 */
export const reportCommand = (
  peer: HostConfig,
  { full, timeout }: { readonly full: boolean; readonly timeout: Millis },
): Command<'reads'> => ({
  name: 'report',
  script: scripts.report,
  args: [
    String(Math.max(1, Math.ceil(timeout / 1000))),
    // An empty `Accept:` makes curl omit the header, so that weave applies the format.
    full ? 'Accept: application/json' : 'Accept:',
    full ? FULL_PATH : projectionPath,
    formatHostPort(peer.statusAddress),
    formatHostPort(peer.controlAddress),
    unitName(peer.unit),
    peer.environmentFile,
    sudoModeFor(peer) === true ? 'sudo -n' : '',
  ],
  effect: 'reads',
  timeout: timeout + 15_000,
  usesSudo: 'tries',
  privileged: peer.sudo === 'prompt' ? 'if-possible' : false,
});
