import { displayPath, findWeaveCalls } from '../host/files/unit-directives.ts';
import type { HostFacts } from '../host/host-facts.ts';
import { analyzeStartup } from '../host/startup/startup.ts';
import type { Argument } from '../host/startup/startup-model.ts';
import { copyOption, copyVariable, isCidrRange, isSafeWord, type StandIn, safeEntries } from './safe-copy.ts';

// A snapshot of a real cluster can be opened as a simulation. This file writes the systemd unit and the environment file
// of each simulated host ("the copy"), so that it starts weave as the real host does. All environment files of the real
// host are merged into one. Passwords and unknown variables get numbered stand-ins.

const USUAL_FILE = '/etc/sysconfig/weave';
/**
 * Matches a path under /etc with `weave` in it, such as /etc/default/weave. The copy keeps such a path for its
 * environment file, since it can't collide with the other files of a simulated host.
 */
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

/** The values that the copy gets in place of the real host's. */
type Substitutes = {
  readonly serial: StandIn;
  /** A number that is the same for hosts with the same unit, so that the copies differ where the originals do. */
  readonly variant: number;
  /** The address range of weave on the host. */
  readonly range: string;
};

/** Whether a whole option comes from a variable, such as PEERS. Otherwise it is written in the unit. */
const isFromVariable = ({ holder }: Argument): boolean => Boolean(holder);

const optionWords = (options: readonly Argument[], password: string): readonly string[] =>
  options.map((option) => copyOption(option, password)).filter((word) => word !== null);

/** Returns the name of the variable that lists the peers in the copy: the real one if it is safe, or else PEERS. */
const listVariable = ({ file }: HostFacts): string =>
  /^\w*(?:PEER|OPT|ARG)\w*$/.test(file.variable) ? file.variable : 'PEERS';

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

  // `weave launch` exits once weave runs. After that, the unit either `remains` active without a process, stays
  // `attached` to weave's container, or ends.
  const lines = ['[Unit]', `Description=${description}`, '[Service]'];
  if (mode === 'remains') lines.push('Type=oneshot', 'RemainAfterExit=yes');
  lines.push(`EnvironmentFile=-${path}`);
  if (resetsWeave) lines.push(`ExecStartPre=${SCRIPT} reset --force`);
  // The console can't tell the list of peers if a shell computes it. Where that is so on the real host, the copy gets
  // a harmless command substitution, so that the console reports the same problem there.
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
