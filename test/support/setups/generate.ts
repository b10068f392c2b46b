import type { Random } from '../../../source/demo/world/random.ts';

/** The parts of which people make a way to start weave. The first of each is that of Weave's guide. */
export const parts = {
  unit: ['weave', 'overlay-net'],
  type: ['attach', 'logs', 'oneshot', 'ends', 'shell', 'drop-in', 'none'],
  script: ['/usr/local/bin/weave', '/opt/bin/weave'],
  list: ['variable', 'braces', 'with-options', 'Environment', 'launch-line', 'computed'],
  variable: ['PEERS', 'WEAVE_PEERS', 'CLUSTER'],
  file: ['/etc/sysconfig/weave', '/etc/default/weave', '/etc/weave/net.env'],
  form: ['all', 'others', 'first'],
  password: ['none', 'empty', 'file', 'launch-line', 'drop-in', 'own-variable', 'second-file', 'in-list'],
  range: ['none', 'launch-line', 'variable'],
  own: ['none', 'nickname', 'host-file', 'expose', 'expose-variable', 'subnet'],
  restart: ['no', 'always'],
  stop: ['weave stop', 'none'],
  install: ['multi-user', 'own-target', 'none'],
  header: ['none', 'Ansible'],
} as const;

export type Setup = { readonly [Part in keyof typeof parts]: (typeof parts)[Part][number] };

const setupBy = (pick: (options: readonly string[]) => unknown) =>
  Object.fromEntries(Object.entries(parts).map(([name, options]) => [name, pick(options)])) as Setup;

export const guide = setupBy((options) => options[0]);

export const randomSetup = (random: Random): Setup =>
  setupBy((options) => options[random.below(3) === 0 ? 0 : random.below(options.length)]);

export const PASSWORD = 'hunter2-secret';
export const RANGE = '10.40.0.0/16';

/** The arguments of `weave launch` on a host without a unit. */
export const argumentsByHand = (setup: Setup, peers: readonly string[]): readonly string[] => [
  ...(['none', 'empty'].includes(setup.password) ? [] : ['--password', PASSWORD]),
  ...(setup.range === 'none' ? [] : ['--ipalloc-range', RANGE]),
  ...peers,
];

/** The list of host number `n`, counted from 1. */
export const listOf = ({ form }: Setup, n: number, all: readonly string[]): readonly string[] =>
  all.filter((_, at) => ({ all: true, others: at !== n - 1, first: at === 0 && n > 1 })[form]);

/** The files of host number `n` by their paths. */
export const filesOf = (setup: Setup, n: number, all: readonly string[]): Record<string, string> => {
  const { unit, type, script, list, variable, file, password, range, own, restart, stop, install } = setup;
  const when = (is: boolean, ...lines: string[]) => (is ? lines : []);
  const text = (lines: readonly string[]) =>
    [...when(setup.header === 'Ansible', '# Ansible managed'), ...lines, ''].join('\n');
  const peers = listOf(setup, n, all).join(' ');
  const isInVariable = list !== 'launch-line' && list !== 'computed';
  const inList = [
    ...when(list === 'with-options', '--no-dns'),
    ...when(password === 'in-list' && isInVariable, `--password ${PASSWORD}`),
    peers,
  ].join(' ');
  const reference = list === 'braces' ? `\${${variable}}` : `$${variable}`;
  const launch = [
    `${script} launch`,
    ...when(type !== 'oneshot' && type !== 'ends' && type !== 'logs', '--no-restart'),
    ...when(
      password === 'launch-line' || (password === 'in-list' && !isInVariable),
      `--password ${PASSWORD}`,
    ),
    ...when(password === 'own-variable', '--password $NET_SECRET'),
    ...when(range !== 'none', `--ipalloc-range ${range === 'variable' ? '$RANGE' : RANGE}`),
    ...when(own === 'nickname', `--nickname h${n}`),
    ...when(own === 'host-file', '$HOST_ARGS'),
    ...when(own === 'subnet', `--ipalloc-default-subnet 10.40.${n}.0/24`),
    isInVariable ? reference : peers,
  ].join(' ');
  const inShell = `/bin/sh -c '${launch}${list === 'computed' ? ' $(true)' : ''}'`;
  const command = type === 'shell' || list === 'computed' ? inShell : launch;
  const attach = `ExecStart=/usr/bin/docker ${type === 'logs' ? 'logs -f' : 'attach'} weave`;
  const starts = {
    oneshot: ['Type=oneshot', 'RemainAfterExit=yes', `ExecStart=${command}`],
    ends: [`ExecStart=${command}`],
    'drop-in': [`ExecStartPre=${script} launch`, attach],
  }[type as string] ?? [`ExecStartPre=${command}`, attach];
  const path = `/etc/systemd/system/${unit}.service`;
  const target = install === 'own-target' ? 'overlay.target' : 'multi-user.target';
  const files = {
    [path]: [
      '[Unit]',
      'Requires=docker.service',
      '[Service]',
      `EnvironmentFile=-${file}`,
      ...when(own === 'host-file', 'EnvironmentFile=/etc/weave.%H.env'),
      ...when(password === 'second-file', 'EnvironmentFile=/etc/weave-secret.env'),
      ...when(list === 'Environment', `Environment=CHECKPOINT_DISABLE=1 "${variable}=${inList}"`),
      ...starts,
      ...when(own === 'expose', `ExecStartPost=${script} expose 10.50.0.${n}/24`),
      ...when(own === 'expose-variable', `ExecStartPost=${script} expose $BRIDGE_ADDRESS`),
      ...when(stop !== 'none' && type !== 'ends', `ExecStop=${script} stop`),
      ...when(restart !== 'no' && type !== 'oneshot' && type !== 'ends', `Restart=${restart}`),
      ...when(install !== 'none', '[Install]', `WantedBy=${target}`),
    ],
    [file]: [
      'WEAVE_NO_FASTDP=1',
      ...when(isInVariable && list !== 'Environment', `${variable}="${inList}"`),
      ...when(password === 'empty', 'WEAVE_PASSWORD=""'),
      ...when(password === 'file', `WEAVE_PASSWORD=${PASSWORD}`),
      ...when(password === 'own-variable', `NET_SECRET=${PASSWORD}`),
      ...when(range === 'variable', `RANGE=${RANGE}`),
      ...when(own === 'expose-variable', `BRIDGE_ADDRESS=10.50.0.${n}/24`),
    ],
    [`${path}.d/launch.conf`]: when(
      type === 'drop-in',
      '[Service]',
      'ExecStartPre=',
      `ExecStartPre=${command}`,
    ),
    [`${path}.d/secret.conf`]: when(
      password === 'drop-in',
      '[Service]',
      `Environment=WEAVE_PASSWORD=${PASSWORD}`,
    ),
    [`/etc/weave.h${n}.env`]: when(own === 'host-file', `HOST_ARGS="--nickname h${n}"`),
    '/etc/weave-secret.env': when(password === 'second-file', `WEAVE_PASSWORD=${PASSWORD}`),
    '/etc/systemd/system/overlay.target': when(
      install === 'own-target',
      '[Install]',
      'WantedBy=multi-user.target',
    ),
  };
  return Object.fromEntries(
    Object.entries(files).flatMap(([name, lines]) => (lines.length > 0 ? [[name, text(lines)]] : [])),
  );
};
