import { parsePeers } from '../../weave/launch-arguments.ts';
import { type Directive, type FileLocation, findWeaveCalls } from '../files/unit-directives.ts';
import type { FileState, HostFacts } from '../host-facts.ts';
import { type Argument, DEFAULT_VARIABLE, type ListSource, type Startup } from './startup-model.ts';

// Finds where a host keeps its list of peers. If the unit runs a shell script, its lines are directives with made-up
// keys: `Script` for a command, and `ScriptSets` for a line that may set the arguments of `weave launch`.
// An argument's `holder` is the variable that it came from: in `weave launch $PEERS 10.0.0.9`, PEERS for all but the
// last, which has none. `holders` are all variables used in that way. An argument whose `option` is null is a peer.

/** Whether a peer argument is not literal: it still has `$` or a backtick after expansion, or was redacted. */
const isComputed = ({ option, value }: Argument): boolean =>
  option === null && /[$`]|^\(removed\)$/.test(value);

/** Returns why the unit's launch of weave is not understood; null if it is. */
export const whyUnclear = (
  directives: readonly Directive[],
  launchArguments: readonly Argument[],
  unitPath: string,
): Extract<ListSource, { kind: 'unclear' }> | null => {
  const unclear = (place: FileLocation, why: string) => ({ kind: 'unclear', place, why }) as const;
  const [launch, second] = findWeaveCalls(directives, 'launch');
  const scriptAssignment = directives.find(({ key }) => key === 'ScriptSets');
  const execStart = directives.find(({ key }) => key === 'ExecStart') ?? { path: unitPath, line: 1 };
  if (!launch) return unclear(execStart, "doesn't run weave launch");
  if (second) return unclear(second.directive, 'runs weave launch a second time');
  if (scriptAssignment) return unclear(scriptAssignment, 'may set the arguments of weave launch in a script');
  const hasListInScript =
    launch.directive.key === 'Script' &&
    launchArguments.some((argument) => argument.option === null && !argument.holder);
  // A computed peer inside PEERS is tolerated: the list is still known to be in PEERS.
  const hasComputedPeer = launchArguments
    .filter(isComputed)
    .some(({ holder }) => holder !== DEFAULT_VARIABLE);
  if (hasComputedPeer) return unclear(launch.directive, 'computes the arguments of weave launch');
  return hasListInScript ? unclear(launch.directive, 'has the list of peers in a script') : null;
};

/** Returns the one variable that holds all peers, or would hold them; undefined if there is none. */
const findListVariable = (
  { variables, holders }: Pick<Startup, 'variables' | 'holders'>,
  peers: readonly Argument[],
): string | undefined => {
  const peerHolders = [...new Set(peers.map(({ holder }) => holder))];
  if (peerHolders.length > 1) return undefined;
  if (peerHolders.length === 1) return peerHolders[0];
  // There are no peers yet: prefer a variable that is named for them, then one that is empty.
  const namedForPeers = holders.findLast((name) => /PEER/i.test(name));
  return namedForPeers ?? holders.findLast((name) => !variables.get(name)?.value);
};

/** Chooses the environment file for a list variable that no readable file sets. `files` are those the unit reads. */
const chooseListFile = (facts: HostFacts, files: readonly FileState[]): FileState | undefined => {
  // If this console's config names an environment file, `facts.file` is that file.
  const isNamedByConfig = facts.setup?.isFileConfigured !== false;
  if (isNamedByConfig) return facts.file;
  // An unreadable file may set the variable.
  const unreadable = files.findLast(({ state }) => state === 'unreadable');
  if (unreadable) return unreadable;
  const notHostSpecific = files.filter(({ name }) => !name.includes(`.${facts.hostname}`));
  return notHostSpecific.find(({ name }) => name === facts.file.name) ?? notHostSpecific[0];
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
  const isAlreadyParsed = file.variable === variable;
  return isAlreadyParsed ? (file.peers ?? []) : parsePeers(file.settings[variable] ?? '');
};
