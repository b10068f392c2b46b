import { BOOT_TARGETS, DEPENDENCIES, STATE_CHANGES } from '../host/applications/units.ts';

/** Those that `readRelatedUnits` parses, and those by which `applications.awk` finds the containers of a unit. */
const UNIT_PROPERTIES = [
  ...['Id', 'LoadState', 'ActiveState', 'SubState', 'UnitFileState', 'Result', 'ExecMainStatus', 'NRestarts'],
  ...['Type', 'RemainAfterExit', 'Restart', 'StopWhenUnneeded', 'Transient', 'After', 'Job'],
  ...[...STATE_CHANGES, 'RefuseManualStart'],
  ...['ExecStartPre', 'ExecStart', 'ExecStartPost', 'ExecStop', 'ExecStopPost', 'WorkingDirectory'],
  ...new Set(Object.values(DEPENDENCIES).flat()),
];

/** The labels by which Compose, Swarm, Amazon ECS, Nomad and Kamal name a service. Compose's project comes first. */
const SERVICE_LABELS = [
  ...['com.docker.compose.project', 'com.docker.compose.service', 'com.docker.swarm.service.name'],
  ...['com.amazonaws.ecs.task-definition-family', 'com.amazonaws.ecs.container-name'],
  ...['com.hashicorp.nomad.job_name', 'com.hashicorp.nomad.task_name', 'service', 'role'],
];

const label = (name: string): string => `(index .Config.Labels "${name}")`;

/** What `compose run` starts has the labels of its service, but is no replica of it. */
const unlessOneOff = (template: string, otherwise: string): string =>
  `{{if eq ${label('com.docker.compose.oneoff')} "True"}}${otherwise}{{else}}${template}{{end}}`;

/** What `scripts/probe/applications.sh` asks systemd and Docker, by the name of its variable. */
export const APPLICATION_QUERIES = {
  UNIT_PROPERTIES: UNIT_PROPERTIES.join(),
  STOP_PROPERTIES: DEPENDENCIES.stops.join('|'),
  START_PROPERTIES: DEPENDENCIES.startedBy.join('|'),
  NEED_PROPERTIES: [...DEPENDENCIES.requires, ...DEPENDENCIES.wants].join('|'),
  BOOT_TARGETS: BOOT_TARGETS.join(' '),
  NETWORK_FORMAT: '{{.Id}} {{.State.Pid}} {{.HostConfig.NetworkMode}}',
  STATE_FORMAT: [
    '{{printf "%.12s" .ID}} {{.Name}} {{.State.Status}} {{.State.ExitCode}}',
    '{{.RestartCount}} {{.State.StartedAt}} {{.State.FinishedAt}}',
    '{{with .State.Health}}{{.Status}}{{range .Log}} {{.ExitCode}},{{json .Start}}{{end}}{{else}}none{{end}}',
    '| {{.Config.Image}} {{if .HostConfig.AutoRemove}}rm{{else}}{{or .HostConfig.RestartPolicy.Name "no"}}{{end}}',
    '{{with .Config.Healthcheck}}{{json .Interval}}{{else}}0{{end}}',
    unlessOneOff(
      `${SERVICE_LABELS.map((name) => `{{urlquery ${label(name)}}}`).join('/')} {{json ${label('com.docker.compose.project.working_dir')}}}`,
      '/ ""',
    ),
  ].join(' '),
  EXIT_FORMAT: [
    '{{printf "%.12s" .Actor.ID}} {{index .Actor.Attributes "exitCode"}} {{.Time}}',
    '{{index .Actor.Attributes "name"}} {{index .Actor.Attributes "image"}}',
  ].join(' '),
} as const;
