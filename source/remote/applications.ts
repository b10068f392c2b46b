import { BOOT_TARGETS, DEPENDENCIES } from '../host/applications/units.ts';

/** Those that `readRelatedUnits` parses, and those by which `applications.awk` finds the containers of a unit. */
const UNIT_PROPERTIES = [
  ...['Id', 'LoadState', 'ActiveState', 'SubState', 'UnitFileState', 'Result', 'ExecMainStatus', 'NRestarts'],
  ...['Type', 'RemainAfterExit', 'Restart', 'StopWhenUnneeded', 'Transient', 'After', 'Job'],
  ...['ActiveEnterTimestamp', 'InactiveEnterTimestamp'],
  ...['ExecStartPre', 'ExecStart', 'ExecStartPost', 'ExecStop', 'ExecStopPost', 'WorkingDirectory'],
  ...new Set(Object.values(DEPENDENCIES).flat()),
];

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
    '| {{.Config.Image}} {{json (index .Config.Labels "com.docker.compose.project.working_dir")}}',
  ].join(' '),
  EXIT_FORMAT: '{{printf "%.12s" .Actor.ID}} {{index .Actor.Attributes "exitCode"}} {{.Time}}',
} as const;
