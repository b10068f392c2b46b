import { BOOT_TARGETS, DEPENDENCIES, STATE_CHANGES } from '../host/applications/units.ts';

/** Those that `readRelatedUnits` parses, and those by which `applications.awk` finds the containers of a unit. */
const UNIT_PROPERTIES = [
  ...['Id', 'LoadState', 'ActiveState', 'SubState', 'UnitFileState', 'Result', 'ExecMainStatus', 'NRestarts'],
  ...['Type', 'RemainAfterExit', 'Restart', 'StopWhenUnneeded', 'Transient', 'After', 'Job'],
  ...[...STATE_CHANGES, 'RefuseManualStart'],
  ...['ExecStartPre', 'ExecStart', 'ExecStartPost', 'ExecStop', 'ExecStopPost', 'WorkingDirectory'],
  ...new Set(Object.values(DEPENDENCIES).flat()),
];

const COMPOSE_LABELS = ['com.docker.compose.project', 'com.docker.compose.service'];

/** The labels by which Swarm, Amazon ECS and Nomad name a service. */
const SCHEDULER_LABELS = [
  ...['com.docker.swarm.service.name', 'com.amazonaws.ecs.task-definition-family'],
  ...['com.amazonaws.ecs.container-name', 'com.hashicorp.nomad.job_name', 'com.hashicorp.nomad.task_name'],
];

const TASK_LABELS = [
  ...SCHEDULER_LABELS,
  ...['com.docker.swarm.task.id', 'com.amazonaws.ecs.task-arn', 'com.hashicorp.nomad.alloc_id'],
];

const label = (name: string): string => `(index .Config.Labels "${name}")`;

const words = (names: readonly string[]): string =>
  names.map((name) => `{{urlquery ${label(name)}}}`).join('/');

/** Compose and Kamal label their images, too, which any job inherits. Only a service has `oneoff=False`, or a role. */
const ifComposed = (template: string, otherwise: string): string =>
  `{{if eq ${label('com.docker.compose.oneoff')} "False"}}${template}{{else}}${otherwise}{{end}}`;

/** Compose's project comes first. */
const SERVICE = [
  ifComposed(words(COMPOSE_LABELS), '/'),
  words(SCHEDULER_LABELS),
  `{{if ${label('role')}}}${words(['service', 'role'])}{{end}}`,
].join('/');

const MAX_RETRIES =
  '{{if eq .HostConfig.RestartPolicy.Name "on-failure"}}:{{.HostConfig.RestartPolicy.MaximumRetryCount}}{{end}}';

const POLICY = `{{if .HostConfig.AutoRemove}}rm{{else if or ${TASK_LABELS.map(label).join(' ')}}}task{{else}}{{or .HostConfig.RestartPolicy.Name "no"}}${MAX_RETRIES}{{end}}`;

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
    '{{.RestartCount}} {{.State.StartedAt}}',
    '{{if eq .State.Status "created"}}{{.Created}}{{else}}{{.State.FinishedAt}}{{end}}',
    '{{with .State.Health}}{{.Status}}{{range .Log}} {{.ExitCode}},{{json .Start}}{{end}}{{else}}none{{end}}',
    `| {{.Config.Image}} ${POLICY}`,
    // An older client fails at a field that it doesn't know, such as StartInterval.
    '{{with .Config.Healthcheck}}{{json .Interval}},{{urlquery (json .)}}{{else}}0{{end}}',
    SERVICE,
    ifComposed(`{{json ${label('com.docker.compose.project.working_dir')}}}`, '""'),
  ].join(' '),
  EXIT_FORMAT: [
    '{{printf "%.12s" .Actor.ID}} {{index .Actor.Attributes "exitCode"}} {{.Time}}',
    '{{index .Actor.Attributes "name"}} {{index .Actor.Attributes "image"}}',
  ].join(' '),
} as const;
