import { Secret } from '../base/text/secret.ts';
import { parseHostPort } from '../host/address.ts';
import { EXTRAS, type Extra } from '../host/facts/extras.ts';
import type { HostConfig, StartSetting } from '../host/inventory.ts';
import {
  ADDRESS_WORD,
  COMMON_NAME,
  EXPOSED_WORD,
  NUMERIC_SETTING,
  NUMERIC_VALUE,
  OPTIONS_WITH_VALUE,
  PATH_WORD,
  PATTERN_SETTING,
  PEER_WORD,
  PLAIN_VALUE,
  PROGRAM_WORD,
  READ_BY_WEAVE,
  SECRET_NAME,
  SHOWN_OPTION,
  SHOWN_VARIABLE,
  UNIT_NAME,
} from '../weave/harmless-patterns.ts';
import { APPLICATION_QUERIES } from './applications.ts';
import { type Command, reads } from './command.ts';
import { CONTAINER_QUERIES } from './containers.ts';
import { formatOccasion, type Occasion, READY_TIME } from './hooks.ts';
import { leasePaths } from './lock/files.ts';
import { quote } from './quote.ts';
import { scripts } from './scripts.ts';
import { needsOfNewUnit } from './unit.ts';
import { isWeaveAddress } from './weave.ts';

// Builds the command for the probe, `scripts/probe.sh`. Monitoring runs it all the time. A change runs it with
// `ProbeOptions`, to read more.

/** The extra facts that a change wants of a host, beyond those that polling reads. */
export type ProbeOptions = Readonly<Partial<Record<Extra, boolean>>> & {
  /** Entries of PEERS to look up on the host. Invalid entries are skipped. */
  readonly ask?: readonly string[];
  /** Also tests whether the host reaches their weave ports. Weave logs each attempt as a failed handshake. */
  readonly ports?: boolean;
  /** The port for each entry that names none. */
  readonly portByEntry?: ReadonlyMap<string, number>;
  /** The files beside which a small write is tried. */
  readonly writes?: readonly string[];
  /** Further units to read with the `applications`. */
  readonly units?: readonly string[];
  /** What the hook `ready` is told. */
  readonly occasion?: Occasion;
  /** Reads less: of Docker only its version and weave's container, and no firewall. */
  readonly files?: boolean;
  /** With `files`: asks only systemd about Docker, because a call in the moment of a stop would start it again. */
  readonly spare?: boolean;
  /** Leaves out the facts of `host/borrowed-facts.ts`, unless other options add to them. */
  readonly mayBorrow?: boolean;
  /** May load the kernel modules by which `ss` reads sockets. Only a change that a person has started sets it. */
  readonly modules?: boolean;
  /** The copies that the change has kept of the environment files. The `salt` must then be the change's id. */
  readonly backups?: boolean;
};

/**
 * The format for `docker inspect` of weave's container: state and restart policy, then a line for each argument and
 * variable.
 * It is one call, because docker starts slowly.
 */
export const CONTAINER_FORMAT =
  '{{json .State}} {{json .HostConfig.RestartPolicy}}{{println}}' +
  '{{range .Args}}{{println "-" .}}{{end}}' +
  '{{range .Config.Env}}{{println .}}{{end}}';

/**
 * The patterns by which the probe tells harmless words from possible secrets. Each becomes an awk function of that
 * name, so that the host and this program use the same patterns.
 */
const AWK_PATTERNS = {
  has_common_words: COMMON_NAME,
  is_address: ADDRESS_WORD,
  is_exposed: EXPOSED_WORD,
  is_numeric: NUMERIC_VALUE,
  is_path: PATH_WORD,
  is_peer: PEER_WORD,
  is_plain: PLAIN_VALUE,
  is_program: PROGRAM_WORD,
  is_read_by_weave: READ_BY_WEAVE,
  is_shown_option: SHOWN_OPTION,
  is_shown_variable: SHOWN_VARIABLE,
  is_unit_name: UNIT_NAME,
  names_secret: SECRET_NAME,
  takes_number: NUMERIC_SETTING,
  takes_pattern: PATTERN_SETTING,
  takes_value: `^--?(${[...OPTIONS_WITH_VALUE].join('|')})$`,
};

/** The shell variables that `scripts/probe.sh` expects. */
const PROBE_VARIABLES = {
  AWK_PATTERNS: Object.entries(AWK_PATTERNS)
    .map(([name, pattern]) => `function ${name}(s){return s~/${pattern}/}`)
    .join('\n'),
  VALUE_OPTIONS: [...OPTIONS_WITH_VALUE].join(' '),
  CONTAINER_FORMAT,

  ...CONTAINER_QUERIES,
};

/**
 * Puts the variables in front of a probe script.
 * No screen shows a probe, and it is sent all the time, so its indentation goes.
 */
const probeInput = (script: string, variables: Readonly<Record<string, string>>): Secret => {
  const assignments = Object.entries(variables).map(([name, value]) => `${name}=${quote(value)}\n`);
  return new Secret(assignments.join('') + script.replace(/^ +/gm, ''));
};

/** The extras whose code only `scripts/probe-extended.sh` has. */
const EXTENDED: readonly Extra[] = [
  'upgrade',
  'packages',
  'applications',
  'sockets',
  'ready',
  'placement',
  'copies',
];

/** Docker's format for what ties a container to its host. Of its environment, only `WEAVE_CIDR` leaves the host. */
export const PLACEMENT_FORMAT =
  '{{printf "%.12s" .ID}} {{range .NetworkSettings.Networks}}{{with .IPAMConfig}}{{.IPv4Address}} {{end}}{{end}}' +
  '{{range .Config.Env}}{{if eq (printf "%.11s" .) "WEAVE_CIDR="}}{{printf "%q" .}}{{end}}{{end}} |' +
  '{{range .Mounts}}{{if .RW}} {{printf "%q" (or .Name .Source)}}{{end}}{{end}}';

const PROBE = probeInput(scripts.probe, PROBE_VARIABLES);
const EXTENDED_PROBE = probeInput(scripts.probeExtended, {
  ...PROBE_VARIABLES,
  ...APPLICATION_QUERIES,
  READY_SECONDS: String(READY_TIME / 1000),
  PLACEMENT_FORMAT,
});

const BARE_IPV6 = /^[0-9A-Fa-f:]{2,45}$/;

/**
 * Returns a setting as an argument of the probe.
 * If the config doesn't give it, a `?` in front says that it is only a guess.
 */
const argumentFor = (peer: HostConfig, setting: StartSetting): string =>
  `${peer.detect?.includes(setting) ? '?' : ''}${peer[setting]}`;

/** Returns the arguments by which the probe also reads the files and units that other peers have. */
const layoutArguments = ({ layout }: HostConfig): readonly string[] => [
  ...(layout?.environmentFiles ?? []).flatMap((path) => ['--environment', path]),
  ...(layout?.unitFiles ?? []).flatMap((path) => ['--unit-file', path]),
  ...(layout?.needs ?? []).flatMap((name) => ['--needs', name]),
];

const readyArguments = (peer: HostConfig, { occasion }: ProbeOptions): readonly string[] =>
  occasion ? ['--ready', formatOccasion(peer, occasion)] : [];

/** Returns the arguments that ask the probe for the extra facts of a change, and to look up these `addresses`. */
const optionArguments = (
  peer: HostConfig,
  salt: string,
  options: ProbeOptions,
  addresses: readonly string[],
): readonly string[] => {
  const extras = ([...EXTRAS, 'files', 'spare', 'modules'] as const).filter((extra) => options[extra]);
  // To the script, `-` means "none": no extras here, and no port to test below.
  const args = [extras.join() || '-', ...layoutArguments(peer), ...readyArguments(peer, options)];
  if (options.starts && peer.layout?.hasUnit === false)
    for (const name of needsOfNewUnit(peer))
      if (!peer.layout.needs.includes(name)) args.push('--needs', name);
  for (const path of options.writes ?? []) args.push('--write', path);
  args.push(...(options.units ?? []).flatMap((name) => ['--unit', name]));
  // Backups are named after the id of their change, which a change also uses as its salt.
  if (options.backups) args.push('--backups', salt);
  for (const address of addresses) {
    const { host, port } = parseHostPort(address, options.portByEntry?.get(address));
    args.push(address, host, options.ports ? String(port) : '-');
  }
  return args;
};

/** Tells whether the whole probe runs by sudo. */
const probePrivilege = (peer: HostConfig, options: ProbeOptions | undefined): Command['privileged'] => {
  // Only a change insists on the password. Where sudo runs no shell, the script tries it for each program.
  return peer.sudo === 'prompt' && options ? true : 'if-possible';
};

/**
 * Builds the probe: the command that reads everything about a host that weave doesn't report.
 * `salt` is for the digests by which hosts are compared, and is the same for all hosts.
 * Without it there are no digests.
 * With `options` it also reads what a change needs, and the environment file with its secrets, because the new file
 * is made from it.
 */
export const readHostCommand = (peer: HostConfig, salt = '', options?: ProbeOptions): Command<'reads'> => {
  const addresses = (options?.ask ?? []).filter(
    (address) => isWeaveAddress(address) || BARE_IPV6.test(address),
  );
  // The script tests 16 addresses at a time.
  const addressBatches = Math.ceil(addresses.length / 16);
  const borrows = options?.mayBorrow && !(options.attached || options.names || options.files);
  return {
    name: options ? 'inspect' : 'probe',
    // The script comes on standard input. As an argument, it would be longer than an SSH packet may be.
    script: 'eval "$(cat)"',
    input: EXTENDED.some((extra) => options?.[extra]) ? EXTENDED_PROBE : PROBE,
    args: [
      argumentFor(peer, 'unit'),
      argumentFor(peer, 'environmentFile'),
      argumentFor(peer, 'weave'),
      peer.machineIdFile,
      peer.bootIdFile,
      peer.sudo === 'passwordless' ? 'sudo' : 'no-sudo',
      peer.stateDir,
      salt,
      ...(options ? optionArguments(peer, salt, options, addresses) : []),
    ],
    ...(options && {
      variables: { lease_dir: leasePaths(peer.runtimeDir).folder, ...(borrows && { borrows: 'yes' }) },
    }),
    effect: 'reads',
    measuresHost: true,
    timeout: options ? 60_000 + addressBatches * 10_000 + (options.ready ? READY_TIME : 0) : 30_000,
    privileged: probePrivilege(peer, options),
    usesSudo: options ? 'explains' : 'tries',
  };
};

/** Whether this probe leaves out the facts that may be borrowed. */
export const isBorrowing = ({ variables }: Command<'reads'>): boolean => variables?.borrows !== undefined;

/**
 * Builds the command that prints the last lines that weave's unit logged.
 * Needs root, or a user who may read the journal.
 */
export const readLogCommand = (peer: HostConfig, lines: number): Command<'reads'> =>
  reads('log', 'exec journalctl -u "$1" -n "$2" --no-pager -o short-iso', [peer.unit, String(lines)], 15_000);
