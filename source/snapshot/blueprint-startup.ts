import { displayPath, findWeaveCalls } from '../host/files/unit-directives.ts';
import type { HostFacts } from '../host/host-facts.ts';
import { analyzeStartup } from '../host/startup/startup.ts';
import type { Argument, Variable } from '../host/startup/startup-model.ts';

// Generates the systemd unit and the environment file for a simulated copy of a real host. The simulation's scripts
// read these files on the user's machine, so only shell-safe words are copied. Passwords and unknown variables get
// numbered stand-ins, such as `value-3`. All environment files of the host are merged into one.

/** Whether a word from a host is safe to write into the files of a simulated host. */
export const isSafeWord = (word: string | null | undefined): word is string =>
  /^\w[\w.:-]{0,252}$/.test(word ?? '');
/** Whether a word is an IPv4 range in CIDR notation, with a prefix of at most 30 bits. */
export const isCidrRange = (word: string | null | undefined): word is string =>
  /^\d{1,3}(\.\d{1,3}){3}\/([12]?\d|30)$/.test(word ?? '');
/** Removes the port from an entry of PEERS. The simulation has only weave's default port. */
export const withoutPort = (entry: string): string => entry.replace(/^([^:]+):\d+$/, '$1');
/** Returns the entries of PEERS without their ports, and drops those that are not safe words. */
export const safeEntries = (entries: readonly string[]): readonly string[] =>
  entries.map(withoutPort).filter(isSafeWord);

/** Matches the variables that are copied unchanged. Others, such as PATH, could affect programs that run locally. */
const HARMLESS =
  /^(?:WEAVE_(?:MTU|NO_[A-Z_]+|DEBUG)|CHECKPOINT_DISABLE|CONN_LIMIT|DOCKER_API_VERSION)=[\w.]*$/;

const USUAL_FILE = '/etc/sysconfig/weave';
/** Matches a path for the environment file that can't collide with the other files and folders of a simulated host. */
const SAFE_PATH = /^(?=.*weave)\/etc(?!\/systemd|\/machine-id)(?:\/\w[\w.-]{0,99}){1,4}$/;
const SCRIPT = '/usr/local/bin/weave';

/** The unit and the environment file of a simulated host. */
export type StartupBlueprint = {
  readonly unitName: string;
  /** The text of the unit; null if the host has none. */
  readonly unit: string | null;
  readonly environmentPath: string;
  /** The text of the environment file; null if the host has none. */
  readonly environmentFile: string | null;
};

/** The blueprint of a host that has neither a unit nor an environment file. */
export const noStartup: StartupBlueprint = {
  unitName: 'weave.service',
  unit: null,
  environmentPath: USUAL_FILE,
  environmentFile: null,
};

type Substitutes = {
  /** Returns a numbered stand-in for a value, such as `value-3`. Equal values get the same number. */
  readonly serial: (value: string) => string;
  /** A number that is the same for hosts with the same unit, so that the copies differ where the originals do. */
  readonly variant: number;
  /** The address range of weave on the host. */
  readonly range: string;
};

/** Formats a launch option for the copy, with `password` in place of the real one; null if it isn't safe to copy. */
const copyOption = ({ option, value }: Argument, password: string): string | null => {
  if (option === null) return null;
  if (option === 'password') return value === '' ? null : `--password=${password}`;
  if (/^no-[a-z-]+$/.test(option)) return `--${option}`;
  const isSafeRange = /^ipalloc-(?:range|default-subnet)$/.test(option) && isCidrRange(value);
  const isSafeSetting = /^(?:name|nickname|mtu|conn-limit|log-level)$/.test(option) && isSafeWord(value);
  return isSafeRange || isSafeSetting ? `--${option}=${value}` : null;
};

/** Whether a whole option comes from a variable, such as PEERS. Otherwise it is written in the unit. */
const isFromVariable = ({ holder }: Argument): boolean => Boolean(holder);

const optionWords = (options: readonly Argument[], password: string): readonly string[] =>
  options.map((option) => copyOption(option, password)).filter((word) => word !== null);

/** Returns the name of the variable that lists the peers in the copy: the real one if it is safe, or else PEERS. */
const listVariable = ({ file }: HostFacts): string =>
  /^\w*(?:PEER|OPT|ARG)\w*$/.test(file.variable) ? file.variable : 'PEERS';

/** Formats a variable as a line for the copy. A value that is not known to be harmless gets a substitute. */
const copyVariable = (name: string, { value, digest }: Variable, serial: Substitutes['serial']): string => {
  if (HARMLESS.test(`${name}=${value}`)) return `${name}=${value}\n`;
  // With the prefix COPY_OF_ the variable has no effect, but still shows where hosts differ.
  const copiedName = name === 'WEAVE_PASSWORD' ? name : `COPY_OF_${name}`;
  const standIn = value === '' ? '' : serial(digest ?? value);
  return `${copiedName}=${standIn}\n`;
};

/** Writes the environment file of a simulated host. */
const environmentText = (facts: HostFacts, { serial }: Substitutes): string => {
  const { variables, holders: argumentVariables, options, list, peers, password } = analyzeStartup(facts);
  const lines: string[] = [];
  for (const [name, variable] of variables) {
    if (!/^\w+$/.test(name)) continue;
    const listsPeers = name === facts.file.variable && list.kind === 'file';
    // The copy keeps launch options only in the peer list or in the unit, so other variables with options are dropped.
    if (!listsPeers && argumentVariables.includes(name)) continue;

    if (listsPeers) {
      const copiedOptions = optionWords(options.filter(isFromVariable), serial(password?.digest ?? ''));
      const words = [...copiedOptions, ...safeEntries(peers ?? [])];
      lines.push(`${listVariable(facts)}="${words.join(' ')}"\n`);
    } else {
      lines.push(copyVariable(name, variable, serial));
    }
  }
  return lines.join('');
};

/** Returns the launch command for the unit of the copy, such as `/usr/local/bin/weave launch --no-dns $PEERS`. */
const launchCommand = (facts: HostFacts, { serial, range }: Substitutes): string => {
  const { options, list, peers, password } = analyzeStartup(facts);
  const arePeersInFile = list.kind === 'file';
  const optionsInUnit = arePeersInFile ? options.filter((option) => !isFromVariable(option)) : options;
  const words = [...optionWords(optionsInUnit, serial(password?.digest ?? ''))];
  if (facts.start.isRangeGiven) words.push(`--ipalloc-range ${range}`);
  if (arePeersInFile) words.push(`$${listVariable(facts)}`);
  else words.push(...safeEntries(peers ?? []));
  return `${SCRIPT} launch ${words.join(' ')}`;
};

/** Writes a unit for a simulated host, which launches and stops weave as the real unit does. */
const unitText = (facts: HostFacts, path: string, substitutes: Substitutes): string => {
  const { variant } = substitutes;
  const { list, mode, stops: stopsWeave, resets: resetsWeave, directives } = analyzeStartup(facts);
  const restart = facts.unit.known && isSafeWord(facts.unit.value.restart) ? facts.unit.value.restart : 'no';
  const launch = launchCommand(facts, substitutes);
  const exposed = findWeaveCalls(directives, 'expose').flatMap((call) =>
    call.words.map(({ text }) => text).filter(isCidrRange),
  );
  const description = variant === 1 ? 'Weave Network' : `Weave Network (variant ${variant})`;
  const attach = 'ExecStart=/usr/bin/docker attach weave';

  // After the launch, a unit `remains` active without a process, stays `attached` to the container, or just ends.
  const lines = ['[Unit]', `Description=${description}`, '[Service]'];
  if (mode === 'remains') lines.push('Type=oneshot', 'RemainAfterExit=yes');
  lines.push(`EnvironmentFile=-${path}`);
  if (resetsWeave) lines.push(`ExecStartPre=${SCRIPT} reset --force`);
  // If the console can't work out the real list of peers, `$(true)` makes that of the copy unclear to it, too.
  if (list.kind === 'unclear') lines.push(`ExecStartPre=/bin/sh -c '${launch} $(true)'`, attach);
  else if (mode === 'attached') lines.push(`ExecStartPre=${launch}`, attach);
  else lines.push(`ExecStart=${launch}`);
  for (const address of exposed) lines.push(`ExecStartPost=${SCRIPT} expose ${address}`);
  if (stopsWeave) lines.push(`ExecStop=${SCRIPT} stop`);
  if (restart !== 'no') lines.push(`Restart=${restart}`);
  lines.push('[Install]', 'WantedBy=multi-user.target\n');
  return lines.join('\n');
};

/** Generates a unit and an environment file with which a simulated host starts weave as the real host does. */
export const startupBlueprint = (facts: HostFacts, substitutes: Substitutes): StartupBlueprint => {
  const { unit, setup, file } = facts;
  const environmentPath = SAFE_PATH.exec(displayPath(file.name))?.[0] ?? USUAL_FILE;
  const text = environmentText(facts, substitutes);
  return {
    unitName: /^\w[\w.-]*\.service$/.exec(setup?.unit ?? '')?.[0] ?? noStartup.unitName,
    unit: unit.known && unit.value.load === 'loaded' ? unitText(facts, environmentPath, substitutes) : null,
    environmentPath,
    environmentFile: file.state === 'there' || text !== '' ? text : null,
  };
};
