import type { Millis } from '../cluster/connection-problem.ts';
import { hostPort, type InventoryPeer } from '../cluster/inventory.ts';
import { SUMMARY } from '../cluster/report-summary.ts';
import { type Command, needsSudo } from './command.ts';

/**
 * A Go text/template for a small report as JSON. It leaves out Peers[].Connections, which grow with the square of the cluster, and
 * Peers[].UID. Tested with weave 2.8.1 on ports 6782 and 6784.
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
  '"Targets":{{json .Router.Targets}},',
  '"Connections":{{json .Router.Connections}},',
  '"Peers":[{{range $i, $p := .Router.Peers}}{{if $i}},{{end}}{"Name":{{json $p.Name}},"NickName":{{json $p.NickName}}}{{end}}',
  ']},"IPAM":{{json .IPAM}}}',
].join('');

/** Weave sends JSON only with this header. A request with neither the header nor a format fails. */
export const ACCEPT_JSON: Readonly<Record<string, string>> = { Accept: 'application/json' };

/** The whole report. Needs `ACCEPT_JSON`. */
export const FULL_PATH = '/report';

/** With an Accept header, weave would ignore the format. */
const pathOf = (template: string): string => `${FULL_PATH}?format=${encodeURIComponent(template)}`;
export const projectionPath = pathOf(PROJECTION);
export const summaryPath = pathOf(SUMMARY);

/**
 * Gets the report by a command on the host: by curl from weave's ports, or without curl by `weave report`, which starts a
 * privileged container. The last line of the output has the HTTP status (000: no answer) and the source. The exit code is curl's,
 * which `weave report` passes on. ~/.curlrc and proxies are ignored. The first newline ends whatever a login shell printed.
 */
export const reportCommand = (
  peer: InventoryPeer,
  { full, timeout }: { readonly full: boolean; readonly timeout: Millis },
): Command<'reads'> => ({
  name: 'report',
  script: `echo
for at in "$4" "$5"; do
  curl -q -sS -g --noproxy '*' --max-time "$1" -H "$2" -w "\\n%{http_code} $at\\n" "http://$at$3"
  code=$?
  [ "$code" = 7 ] || break
done
[ "$code" = 127 ] || exit "$code"
$7 env "WEAVE_HTTP_ADDR=$5" "$6" report
code=$?
printf '\\n200 weave report\\n'
exit "$code"`,
  args: [
    String(Math.max(1, Math.ceil(timeout / 1000))),
    full ? 'Accept: application/json' : 'Accept:',
    full ? FULL_PATH : projectionPath,
    hostPort(peer.statusAddress),
    hostPort(peer.controlAddress),
    peer.weave,
    needsSudo(peer) === true ? 'sudo -n' : '',
  ],
  effect: 'reads',
  timeout: timeout + 15_000,
  privileged: peer.sudo === 'prompt' ? 'if-possible' : false,
});
