import type { Millis } from '../base/time.ts';
import { formatHostPort, type HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { requireMatch } from './quote.ts';
import { scripts } from './scripts.ts';
import { typedWeave } from './typed-line.ts';
import { unitName, unitStart, unitStop } from './unit.ts';

/**
 * A host name or an address, with or without a port.
 * The weave script doesn't quote its arguments (`peer=$p`), so allow only these.
 */
const ADDRESS = /^(?:[A-Za-z0-9](?:[A-Za-z0-9._-]{0,252}[A-Za-z0-9])?|\[[0-9A-Fa-f:]{2,45}\])(?::\d{1,5})?$/;

/** Whether a text is a host name or address that is safe to pass to the weave script. */
export const isWeaveAddress = (text: string): boolean => ADDRESS.test(text);

/** Returns the text if it is an address that is safe to pass to the weave script. Otherwise throws RangeError. */
export const requireWeaveAddress = (text: string): string =>
  requireMatch(text, ADDRESS, 'an address that weave takes');

/** A peer name has six hex pairs. `weave rmpeer` also takes nicknames, but those need not be unique. */
const PEER_NAME = /^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$/;

/** Whether a text is a weave peer name: six lower-case hex pairs with colons between them. */
export const isPeerName = (text: string): boolean => PEER_NAME.test(text);

/** Returns the text if it is a peer name. Otherwise throws RangeError. */
export const requirePeerName = (text: string): string => requireMatch(text, PEER_NAME, 'a peer name');

/** Returns the id of a change if it is safe in file names and stored lines. Otherwise throws RangeError. */
export const requireChangeId = (text: string): string =>
  requireMatch(text, /^[A-Za-z0-9][\w-]{0,63}$/, 'the id of a run');

/** Returns the first four arguments of each script that calls weave or Docker: see `scripts/lib/weave-setup.sh`. */
export const weaveSetupArguments = (peer: HostConfig): readonly string[] => [
  peer.weave,
  formatHostPort(peer.controlAddress),
  peer.environmentFile,
  unitName(peer.unit),
];

/** Builds a command whose script does what `weave WORDS` does. */
const weaveCommand = (
  peer: HostConfig,
  name: string,
  script: string,
  words: readonly string[],
  timeout: Millis,
) =>
  changes(name, script, [...weaveSetupArguments(peer), ...words], timeout, {
    says: typedWeave(peer, ...words),
  });

const resetCommand = (peer: HostConfig, name: string, script: string, words: readonly string[]) => ({
  ...weaveCommand(peer, name, script, words, 120_000),
  ...(peer.layout?.isRestarted && {
    does: "Meanwhile the unit's Restart= is turned off, or systemd would launch weave again.",
  }),
});

/** The exit code of a reset script if systemd would start weave again, so nothing was reset. */
export const EXIT_WOULD_RESTART = 75;

/** Builds the command that stops the unit and then weave, for a unit whose stop leaves weave running. */
export const unitAndWeaveStop = (peer: HostConfig): Command<'changes'> =>
  changes('weave-stop', scripts.weaveStop, weaveSetupArguments(peer), 180_000, {
    says: `${unitStop(peer).says}; ${typedWeave(peer, 'stop')}`,
  });

/**
 * Builds the command that restarts weave where `systemctl restart` would not: the unit has failed, or its stop
 * leaves weave running.
 */
export const unitAndWeaveRestart = (peer: HostConfig): Command<'changes'> =>
  changes('weave-restart', scripts.weaveRestart, weaveSetupArguments(peer), 300_000, {
    says: `${unitAndWeaveStop(peer).says}; ${unitStart(peer).says}`,
  });

/**
 * Builds `weave reset`, which gives the peer's addresses to the others, stops weave, and removes its containers,
 * volume and bridge.
 * It takes 2 to 6 s, and 46 s more if weave hangs.
 * Exit 0 doesn't mean that the others got the addresses: weave ignores these errors.
 */
export const weaveReset = (peer: HostConfig): Command<'changes'> =>
  resetCommand(peer, 'weave-reset', scripts.weaveReset, ['reset']);

/** The exit code of `weaveWipe` if weave runs on the host, or docker doesn't answer, so nothing was reset. */
export const EXIT_WEAVE_MAY_RUN = 76;

/**
 * Builds `weave reset --force` for a host where weave is stopped.
 * It removes container, data and bridge, and gives no addresses to the others.
 * It refuses if weave runs, because a running weave would still give away its old addresses.
 */
export const weaveWipe = (peer: HostConfig): Command<'changes'> =>
  resetCommand(peer, 'weave-wipe', scripts.weaveWipe, ['reset', '--force']);

/** The exit code of a script that has left a stopped Docker alone, and so has not run its command. */
export const EXIT_DOCKER_ASLEEP = 69;

/**
 * The exit codes of `weavePrime` that mean that priming didn't start. 7 comes from the weave script, 70 means that no
 * temporary folder could be made, and 125 to 127 come from Docker.
 */
export const primeNotStartedCodes: readonly number[] = [7, EXIT_DOCKER_ASLEEP, 70, 125, 126, 127];

/**
 * Builds `weave prime`, which starts the first allocation of addresses.
 * It ends with weave's result, or with 0 after 5 s while weave keeps waiting on the host. It can be repeated safely.
 */
export const weavePrime = (peer: HostConfig): Command<'changes'> =>
  changes('weave-prime', scripts.weavePrime, weaveSetupArguments(peer), 60_000, {
    says: typedWeave(peer, 'prime'),
  });

/** Builds a command that sends weave the request of `weave connect` or `weave forget`. */
function targetsCommand(peer: HostConfig, verb: 'connect' | 'forget', addresses: readonly string[]) {
  if (addresses.length === 0) throw new RangeError(`weave ${verb} needs an address`);
  const words = [verb, ...addresses.map(requireWeaveAddress)];
  const command = weaveCommand(peer, `weave-${verb}`, scripts.weaveTargets, words, 30_000);
  return {
    ...command,
    brief: { says: command.says, does: "Its request goes straight to weave's control port." },
  };
}

/** Builds `weave connect`, which adds the addresses to weave's targets until the next launch. */
export const weaveConnect = (peer: HostConfig, ...addresses: readonly string[]): Command<'changes'> =>
  targetsCommand(peer, 'connect', addresses);

/**
 * Builds `weave forget`, which removes connection targets. Give exactly the strings of the report's `Targets`: weave
 * ignores others, and still exits with 0. Throws RangeError if `targets` is empty or has an unsafe address.
 */
export const weaveForget = (peer: HostConfig, targets: readonly string[]): Command<'changes'> =>
  targetsCommand(peer, 'forget', targets);
