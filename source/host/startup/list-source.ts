import { parsePeers } from '../../weave/launch-arguments.ts';
import { type Directive, type FileLocation, findWeaveCalls } from '../files/unit-directives.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { type Argument, DEFAULT_VARIABLE, type ListSource, type Startup } from './startup-model.ts';

// Finds where a host keeps the list of peers that its systemd unit passes to `weave launch`: in an environment file,
// or in the unit itself. An argument's `holder` is the variable that it came from: in `weave launch $PEERS`, PEERS.

const isPeer = ({ option }: Argument): boolean => option === null;

/** Whether the argument is a peer that is written out in the command, as in `weave launch 10.0.0.9`. */
const isInlinePeer = (argument: Argument): boolean => isPeer(argument) && !argument.holder;

/**
 * Whether the argument is a peer whose value we can't know, such as `$(cat peers)` or a redacted one.
 * Inside PEERS that is tolerated, because it is still clear where the list is.
 */
const isComputedPeer = (argument: Argument): boolean =>
  isPeer(argument) && /[$`]|^\(removed\)$/.test(argument.value) && argument.holder !== DEFAULT_VARIABLE;

/** Returns why the unit's launch of weave is not understood; null if it is. */
export const whyUnclear = (
  directives: readonly Directive[],
  launchArguments: readonly Argument[],
  unitPath: string,
): Extract<ListSource, { kind: 'unclear' }> | null => {
  const unclear = (place: FileLocation, why: string) => ({ kind: 'unclear', place, why }) as const;
  const [launch, second] = findWeaveCalls(directives, 'launch');
  if (!launch) {
    const execStart = directives.find(({ key }) => key === 'ExecStart') ?? { path: unitPath, line: 1 };
    return unclear(execStart, "doesn't run weave launch");
  }
  if (second) return unclear(second.directive, 'runs weave launch a second time');

  // If the unit runs a shell script, the script's lines are among the directives, as `ScriptSets` or `Script`.
  const scriptAssignment = directives.find(({ key }) => key === 'ScriptSets');
  if (scriptAssignment) return unclear(scriptAssignment, 'may set the arguments of weave launch in a script');
  if (launchArguments.some(isComputedPeer))
    return unclear(launch.directive, 'computes the arguments of weave launch');
  if (launch.directive.key === 'Script' && launchArguments.some(isInlinePeer))
    return unclear(launch.directive, 'has the list of peers in a script');
  return null;
};

/** Returns the one variable that holds all peers, or would hold them; undefined if there is none. */
const findListVariable = (
  { variables, holders }: Pick<Startup, 'variables' | 'holders'>,
  peers: readonly Argument[],
): string | undefined => {
  const peerHolders = [...new Set(peers.map(({ holder }) => holder))];
  if (peerHolders.length > 1) return undefined;
  if (peerHolders.length === 1) return peerHolders[0];
  // There are no peers yet. Of the variables in the command, prefer one that is named for peers, then an empty one.
  const namedForPeers = holders.findLast((name) => /PEER/i.test(name));
  return namedForPeers ?? holders.findLast((name) => !variables.get(name)?.value);
};

/** Chooses the environment file for a list variable that no readable file sets. `files` are those the unit reads. */
const chooseListFile = (facts: HostFacts, files: readonly FileState[]): FileState | undefined => {
  // There is a choice only if this console's config is known to name no file. Otherwise `facts.file` stands.
  const mayChoose = facts.setup?.isFileConfigured === false;
  if (!mayChoose) return facts.file;
  // An unreadable file may set the variable.
  const unreadable = files.findLast(({ state }) => state === 'unreadable');
  if (unreadable) return unreadable;
  // Leave out files that are named for this host, such as `weave.h1.env`.
  const commonFiles = files.filter(({ name }) => !name.includes(`.${facts.hostname}`));
  return commonFiles.find(({ name }) => name === facts.file.name) ?? commonFiles[0];
};

/** Finds the file or the place in the unit that the list of peers comes from. */
export const findListSource = (
  facts: HostFacts,
  { files, variables, holders }: Pick<Startup, 'files' | 'variables' | 'holders'>,
  peers: readonly Argument[],
  launchPlace: FileLocation,
): ListSource => {
  const variable = findListVariable({ variables, holders }, peers);
  if (variable === undefined) return { kind: 'unit', variable: null, place: launchPlace };
  const definition = variables.get(variable);
  const placeInUnit = definition?.place;
  const hasUnreadableFile = files.some(({ state }) => state === 'unreadable');
  // Files override `Environment=`, so peers that the unit sets count only if no unreadable file may replace them.
  if (placeInUnit && peers.length > 0 && !hasUnreadableFile)
    return { kind: 'unit', variable, place: placeInUnit };
  const file = definition?.file ?? chooseListFile(facts, files);
  return file ? { kind: 'file', variable, file } : { kind: 'unit', variable, place: launchPlace };
};

/** Returns the peers in the file that has the list, even if the unit doesn't read it. A missing file lists none. */
export const peersInFile = ({
  file,
  variable,
}: Extract<ListSource, { kind: 'file' }>): readonly string[] | null => {
  if (file.state === 'unreadable') return null;
  // One variable was parsed into `file.peers` when the file was read. All others are plain text in `file.settings`.
  if (variable === file.variable) return file.peers ?? [];
  return parsePeers(file.settings[variable] ?? '');
};
