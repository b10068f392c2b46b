import type { Millis } from '../base/time.ts';
import { type HostConfig, hostPort } from '../host/inventory.ts';
import { SUMMARY } from '../weave/report-summary.ts';
import { type Command, needsSudo } from './command.ts';
import { quote } from './quote.ts';
import { unitName } from './unit.ts';
import { AS_UNIT } from './unit-environment.ts';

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

/** Asks the status port, then the control port. `$inside` stands before curl. Leaves curl's exit code in `$code`. */
const ASK = `for at in "$4" "$5"; do
  $inside curl -q -sS -g --noproxy '*' --max-time "$1" -H "$2" -w "\\n%{http_code} $at\\n" "http://$at$3"
  code=$?
  [ "$code" = 7 ] || break
done
`;

/** Asks by the curl in weave's running container, which shares the network of the host. Without a weave it ends as curl would. */
const ASK_IN_CONTAINER = `${AS_UNIT}as_unit "$6" "$7"
container=\${WEAVE_CONTAINER_NAME:-weave}
names=$(docker ps --format '{{.Names}}') || exit 1
for name in $names; do
  [ "$name" = "$container" ] || continue
  inside="docker exec $container"
${ASK}exit "$code"
done
case $names$(docker plugin ls --format '{{.Name}} {{.Enabled}}' 2>/dev/null) in
*k8s_weave_* | *net-plugin*' true'*) echo 'Install curl there.' >&2; exit 1 ;;
esac
printf '\\n000 %s\\n' "$5"
exit 7`;

/**
 * Gets the report by curl on the host, or by that in weave's container if the host has none. It never runs `weave report`, which
 * would pull an image and start a privileged container. The last line of the output has the HTTP status (000: no answer) and the
 * address. The exit code is curl's. ~/.curlrc and proxies are ignored. The first newline ends whatever a login shell printed.
 */
export const reportCommand = (
  peer: HostConfig,
  { full, timeout }: { readonly full: boolean; readonly timeout: Millis },
): Command<'reads'> => ({
  name: 'report',
  script: `echo
inside=
${ASK}[ "$code" = 127 ] || exit "$code"
exec $8 sh -c ${quote(ASK_IN_CONTAINER)} report "$@"`,
  args: [
    String(Math.max(1, Math.ceil(timeout / 1000))),
    full ? 'Accept: application/json' : 'Accept:',
    full ? FULL_PATH : projectionPath,
    hostPort(peer.statusAddress),
    hostPort(peer.controlAddress),
    unitName(peer.unit),
    peer.environmentFile,
    needsSudo(peer) === true ? 'sudo -n' : '',
  ],
  effect: 'reads',
  timeout: timeout + 15_000,
  privileged: peer.sudo === 'prompt' ? 'if-possible' : false,
});
