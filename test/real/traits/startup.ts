import { labVariables, type Service, unitWith, scriptFile as weave } from '../../../scripts/lab/weave.ts';
import { type Layout, type Listing, type Startup, usualStartup } from '../layout.ts';
import type { Trait, Variant } from '../trait.ts';

const way = (differences: Partial<Startup>, layout: Partial<Layout> = {}): Variant => ({
  layout: { startup: { ...usualStartup, ...differences }, ...layout },
});

const unit = (service: Service) => () => unitWith(service);
const withRange = (listing: Listing) => [...usualStartup.variables(listing), 'RANGE="10.40.0.0/16"'];
const launch = `${weave} launch --no-restart`;
const followLog = { ExecStart: '/usr/bin/docker logs -f weave', SuccessExitStatus: '2' };
const onlyExecStart = { EnvironmentFile: [], ExecStartPre: [], ExecStop: [] };

const flatcarService = {
  EnvironmentFile: ['-/etc/weave.env', '-/etc/weave.%H.env'],
  TimeoutStartSec: '0',
  Restart: 'on-failure',
  ExecStartPre: '/opt/bin/weave launch --no-restart $WEAVE_ROUTER_ARGS $WEAVE_PEERS',
  ExecStop: '/opt/bin/weave stop',
};

/** The ways in which people start weave, after public units, roles and modules. */
export const startup: Trait = {
  guide: {},
  'peers-without-itself': way(
    {
      variables: ({ all, self }) => [
        `PEERS="${all.filter((entry) => entry !== self).join(' ')}"`,
        'WEAVE_PASSWORD=""',
      ],
    },
    { hasFixedPassword: true },
  ),
  'etc-default': way({
    environmentFile: '/etc/default/weave',
    unit: unit({ EnvironmentFile: '-/etc/default/weave' }),
  }),
  'range-in-the-unit': way(
    {
      variables: withRange,
      unit: unit({
        ExecStartPre: `${launch} --no-dns --metrics-addr=0.0.0.0:9782 --ipalloc-range $RANGE $PEERS`,
      }),
    },
    // Containers that bypass the proxy are given the address of weaveDNS on every site.
    { hasDns: false, trueFindings: ['name-server-missing'] },
  ),
  oneshot: way(
    {
      unit: unit({
        Type: 'oneshot',
        RemainAfterExit: 'yes',
        ExecStartPre: [],
        ExecStart: `${weave} launch $PEERS`,
      }),
    },
    { trueFindings: ['restart-policy'] },
  ),
  'expose-in-the-unit': way(
    {
      unit: ({ host }) =>
        unitWith({
          ExecStartPre: `${launch} --password only-for-the-lab $PEERS`,
          ExecStartPost: `${weave} expose 10.50.0.${host.number}/24`,
        }),
    },
    { hasFixedPassword: true },
  ),
  flatcar: way({
    script: '/opt/bin/weave',
    environmentFile: '/etc/weave.env',
    variables: ({ all }) => [`WEAVE_PEERS="${all.join(' ')}"`],
    unit: () => unitWith(flatcarService, 'weave-network.target'),
    command: ({ host }) => `
      echo 'WEAVE_ROUTER_ARGS="--nickname ${host.name}"' >/etc/weave.${host.name}.env
      printf '[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/weave-network.target
      systemctl enable --now weave weave-network.target`,
  }),
  'peers-in-the-unit': way(
    {
      variables: () => [],
      unit: ({ all }) => unitWith({ ExecStartPre: `${weave} launch ${all.join(' ')}`, ...followLog }),
    },
    { trueFindings: ['not-uniform', 'restart-policy'] },
  ),
  'all-name-the-first': way(
    {
      variables: ({ all: [first], self }) => (self === first ? [] : [`PEERS="${first}"`]),
    },
    { listsAllPeers: false, trueFindings: ['not-uniform'] },
  ),
  'no-unit': way(
    {
      environmentFile: null,
      unit: () => null,
      command: ({ all }) =>
        `${labVariables.join(' ')} weave launch --password only-for-the-lab ${all.join(' ')}`,
    },
    { hasFixedPassword: true, hasActiveUnit: false, trueFindings: ['not-uniform', 'restart-policy'] },
  ),
  'launch-and-end': way(
    {
      environmentFile: null,
      unit: ({ all }) =>
        unitWith(
          {
            ...onlyExecStart,
            Environment: labVariables.join(' '),
            ExecStart: `${weave} launch ${all.join(' ')}`,
          },
          'default.target',
        ),
    },
    { hasFixedPassword: true, hasActiveUnit: false, trueFindings: ['not-uniform', 'restart-policy'] },
  ),
  'older-guide': way(
    { unit: unit({ ExecStartPre: `${weave} launch $PEERS`, ...followLog }) },
    { trueFindings: ['restart-policy'] },
  ),
  'peers-in-braces': way({ unit: unit({ ExecStartPre: `${launch} \${PEERS}` }) }),
  'reset-at-each-start': way(
    {
      variables: withRange,
      unit: unit({ ExecStartPre: [`${weave} reset --force`, `${launch} --ipalloc-range=\${RANGE} $PEERS`] }),
    },
    { resetsAtStart: true },
  ),
};
