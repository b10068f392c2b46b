import { memoize } from '../../base/memoize.ts';
import { REDACTED } from '../../base/text/secret.ts';
import { SECRET_NAME } from '../../weave/harmless-patterns.ts';
import { mayHoldPassword, splitArguments } from '../../weave/launch-arguments.ts';
import { isMalformedEntry, shortName } from '../address.ts';
import { type PassedVariables, referencedVariables } from '../files/redaction.ts';
import { type FileLocation, findWeaveCalls } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { reconstructLaunch } from './container-launch.ts';
import { resolveUnit } from './effective-unit.ts';
import { collectVariables, expandArguments, namesAfterPeers } from './expand-launch.ts';
import { findListSource, peersInFile, whyUnclear } from './list-source.ts';
import { type Argument, DEFAULT_VARIABLE, type ListSource, type Startup } from './startup-model.ts';
import { detectUnitMode, stopsWeave } from './unit-lifecycle.ts';

// Works out how a host starts weave, from its systemd unit and environment files. The facts come from the probe. It
// replaces each secret by `(removed)`, and reports a digest of it in `hidden`.

/** The part of `Startup` that is read from the unit even if its launch of weave is not understood. */
type UnitAnalysis = Omit<Startup, 'list' | 'peers' | 'password'>;

/** Works out from the facts of a host how it starts weave: its launch line, variables, password and list of peers. */
export const analyzeStartup = memoize((facts: HostFacts): Startup => {
  const { unit, launchArguments } = analyzeUnit(facts);
  if (facts.setup && hasContainerButNoUnit(facts))
    return startupFromContainer(facts, unit, { kind: 'no-unit' });
  const unclear = whyUnclear(unit.directives, launchArguments, facts.unitFile.path);
  if (unclear !== null || unit.launch === null)
    return startupFromContainer(facts, unit, unclear ?? { kind: 'no-unit' });
  return startupFromUnit(facts, unit, launchArguments, unit.launch.directive);
});

const hasContainerButNoUnit = ({ unit, container }: HostFacts): boolean =>
  unit.known && unit.value.load === 'not-found' && container.known && container.value.status !== 'absent';

function analyzeUnit(facts: HostFacts): { unit: UnitAnalysis; launchArguments: readonly Argument[] } {
  const { directives, files } = resolveUnit(facts);
  const launch = findWeaveCalls(directives, 'launch')[0] ?? null;
  const variables = collectVariables({ directives, files, launch }, facts.setup?.hidden ?? {});
  // `holders` are the variables that hold whole arguments: PEERS, but not PORT, in `--port $PORT $PEERS`.
  const { holders, all } = launch ? expandArguments(launch, variables) : { holders: [], all: [] };
  const options = all.filter((argument) => argument.option !== null);
  const unit = {
    directives,
    files,
    launch,
    mode: detectUnitMode(directives, launch),
    stops: stopsWeave(directives),
    resets: findWeaveCalls(directives, 'reset')[0]?.directive ?? null,
    variables,
    holders,
    options,
    optionsAfterPeers: namesAfterPeers(all),
  };
  return { unit, launchArguments: all };
}

/** Takes the peers and the password from a unit that shows how weave is launched. */
function startupFromUnit(
  facts: HostFacts,
  unit: UnitAnalysis,
  launchArguments: readonly Argument[],
  launchPlace: FileLocation,
): Startup {
  const peerArguments = launchArguments.filter((argument) => argument.option === null);
  const list = findListSource(facts, unit, peerArguments, launchPlace);
  const areFilesReadable = unit.files.every(({ state }) => state !== 'unreadable');
  const peersInUnit = areFilesReadable ? peerArguments.map(({ value }) => value) : null;
  return {
    ...unit,
    list,
    peers: list.kind === 'file' ? peersInFile(list) : peersInUnit,
    password: areFilesReadable ? findPassword(unit, facts.setup?.hidden ?? {}) : null,
  };
}

/** Takes the options, the peers and the password from the container, for a unit that is missing or not understood. */
function startupFromContainer(facts: HostFacts, unit: UnitAnalysis, list: ListSource): Startup {
  const { setup, file } = facts;
  const running = setup?.runningArguments
    ? reconstructLaunch(splitArguments(setup.runningArguments), facts.hostname)
    : null;
  const digest = file.runningPasswordDigest;
  return {
    ...unit,
    options: running?.options ?? unit.options,
    list,
    peers: running?.peers ?? file.peers,
    password: digest === null ? null : { value: REDACTED, digest },
  };
}

/** Finds the password of weave. `--password` overrides the variable, and weave takes an empty password for none. */
const findPassword = (
  { options, variables }: Pick<Startup, 'options' | 'variables'>,
  hidden: Readonly<Record<string, string>>,
): NonNullable<Startup['password']> => {
  const option = options.findLast((argument) => argument.option === 'password');
  const fromVariable = (name: string) => {
    const variable = variables.get(name);
    return { value: variable?.value ?? '', digest: variable?.digest ?? null };
  };
  if (option === undefined) return fromVariable('WEAVE_PASSWORD');
  if (option.valueFrom !== undefined) return fromVariable(option.valueFrom);
  // The option has a literal value. Its digest is kept with the file that has the option, or else with the unit.
  const fileWithOption = variables.get(option.holder ?? '')?.file;
  const digests = fileWithOption?.hidden ?? hidden;
  return { value: option.value, digest: digests['--password'] ?? null };
};

type Facts = HostFacts | null | undefined;

/** Returns the entries in a host's list of peers that can be neither an address nor a name. */
export const malformedEntries = memoize(
  (facts: HostFacts): readonly string[] => analyzeStartup(facts).peers?.filter(isMalformedEntry) ?? [],
);

/**
 * Returns the peers that weave is launched with on a host; null if that is not known. A list with a malformed entry
 * doesn't tell whom it means.
 */
export const launchPeers = (facts: Facts): readonly string[] | null =>
  facts && malformedEntries(facts).length === 0 ? analyzeStartup(facts).peers : null;

/** Returns the value of an option of `weave launch` on a host, such as `port`; null if it isn't given. */
export const launchOption = (facts: Facts, name: string): string | null => {
  if (!facts) return null;
  const given = analyzeStartup(facts).options.findLast(({ option }) => option === name);
  if (!given) return null;
  // systemd expands %H to the host name, and %l to the host name without its domain.
  return given.value.replace(/%[Hl]/g, (specifier) =>
    specifier === '%l' ? shortName(facts.hostname) : facts.hostname,
  );
};

/** Returns the value of an environment variable that weave gets on a host; null if it is not set, or empty. */
export const launchVariable = (facts: HostFacts, name: string): string | null =>
  analyzeStartup(facts).variables.get(name)?.value || facts.start.unitVariables[name] || null;

/** Returns the name of weave's container on a host, in a form that is safe in a command. */
export const routerName = (facts: HostFacts): string =>
  /^\w[\w.-]*$/.exec(launchVariable(facts, 'WEAVE_CONTAINER_NAME') ?? '')?.[0] ?? 'weave';

/**
 * Returns the variables that the unit of a host passes to weave, which decide what may be shown of its files.
 * For `--mtu $MTU $PEERS`, `names` has both variables, `holders` has PEERS, and `values` has MTU.
 */
export const passedVariables = (facts: HostFacts): PassedVariables => {
  const { holders, options, directives } = analyzeStartup(facts);
  const isHarmless = (name: string) =>
    name === facts.file.variable || !new RegExp(SECRET_NAME, 'i').test(name);
  return {
    names: referencedVariables(directives),
    holders: [DEFAULT_VARIABLE, facts.file.variable, ...holders].filter(isHarmless),
    values: options.flatMap(({ option, valueFrom }) =>
      valueFrom && !mayHoldPassword(`--${option}`) ? valueFrom : [],
    ),
  };
};

/** Returns the variable that a host's unit passes to `--password`, if it does. */
export const passwordOptionVariable = (facts: HostFacts): string | undefined =>
  analyzeStartup(facts).options.findLast(({ option }) => option === 'password')?.valueFrom;

/** Returns the variable from which weave on a host gets its password, or would. */
export const passwordVariable = (facts: HostFacts): string =>
  passwordOptionVariable(facts) ?? 'WEAVE_PASSWORD';
