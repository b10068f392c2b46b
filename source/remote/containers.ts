import { IS_SLEEVE } from '../weave/report-summary.ts';
import { pathWithFormat } from './report.ts';

/**
 * The Go template for the names that a peer has given its own containers: `ID TOMBSTONE NAME ADDRESS` on each line.
 * Before them, `upstream [ADDRESS...]` has the servers to which weaveDNS forwards.
 * A line `uses-sleeve` follows for each link that doesn't use the fast datapath that the peer has.
 */
export const DNS_NAMES_TEMPLATE = [
  '{{with .DNS}}{{println "upstream" .Upstream}}{{range .Entries}}{{if eq .Origin $.Router.Name}}',
  '{{println .ContainerID .Tombstone .Hostname .Address}}',
  '{{end}}{{end}}{{end}}',
  '{{with .Router.OverlayDiagnostics}}{{if .fastdp}}{{range $.Router.Connections}}',
  `{{if ${IS_SLEEVE}}}{{println "uses-sleeve"}}{{end}}`,
  '{{end}}{{end}}{{end}}',
].join('');

/**
 * The formats in which `scripts/probe/bridge.sh` asks Docker and weave about containers, by the name of their variable.
 */
export const CONTAINER_QUERIES = {
  DNS_NAMES_PATH: pathWithFormat(DNS_NAMES_TEMPLATE),
  RUNNING_FORMAT: '{{.ID}} {{.Names}} {{.Command}} {{.Status}} on={{.Networks}}',
  NAME_SERVERS_FORMAT: '{{.Id}} {{range .HostConfig.Dns}}{{.}},{{end}}',
  FAILURE_FORMAT: '{{printf "%.12s" .Id}} {{or .HostConfig.RestartPolicy.Name "no"}} {{json .State.Error}}',
  ENDPOINTS_FORMAT:
    '{{range $id, $one := .Containers}}{{println $id $one.EndpointID $one.IPv4Address}}{{end}}',
  SUBNET_FORMAT: '{{.Driver}} {{range .IPAM.Config}}{{.Subnet}} {{end}}',
  POLICY_FORMAT:
    '{{.Id}} {{.HostConfig.RestartPolicy.Name}}{{range .Mounts}}{{if eq .Destination "/w"}} w={{index . "Type"}}{{end}}{{end}}',
  HOST_NAME_FORMAT: '{{.Id}} {{.Config.Hostname}}.{{.Config.Domainname}}',
  PROCESS_FORMAT: '{{.Id}} {{.State.Pid}}',
} as const;
