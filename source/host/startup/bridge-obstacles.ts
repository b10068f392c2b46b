import { consoleCommand, type Message, msg, shellRef } from '../../base/text/message.ts';
import { knownValue } from '../facts/known.ts';
import { type HostFacts, isContainerRunning } from '../host-facts.ts';
import { FROM_VARIABLE } from './container-launch.ts';
import { isOn, runningOptions } from './launch-obstacles.ts';
import { nextLaunch } from './next-launch.ts';
import { fatalObstacle, type Obstacle, uncheckedObstacle } from './obstacle.ts';
import { launchOption, launchVariable } from './startup.ts';

// Weave's bridge outlives a stop, and the router exits unless it has the type that its options ask for. Without
// openvswitch, the first start falls back to a plain bridge, which every later start then refuses.

export const NO_FASTDP = 'WEAVE_NO_FASTDP';
const SET_NO_FASTDP = consoleCommand('set', `${NO_FASTDP}=1`);

/** The types by weave's names for them, each with what asks for it. */
const ASKED_BY = {
  bridge: `${NO_FASTDP}=1`,
  fastdp: `WEAVE_NO_BRIDGED_FASTDP=1, without ${NO_FASTDP}`,
  bridged_fastdp: `neither ${NO_FASTDP} nor WEAVE_NO_BRIDGED_FASTDP`,
} as const;
type BridgeType = keyof typeof ASKED_BY;

function typeAskedBy(has: (option: string) => boolean): BridgeType {
  if (has('no-fastdp')) return 'bridge';
  return has('no-bridged-fastdp') ? 'fastdp' : 'bridged_fastdp';
}

/** The script turns a switch on for any value of its variable, even for 0. */
const typeInFiles = (facts: HostFacts): BridgeType =>
  typeAskedBy((option) => {
    const given = launchOption(facts, option);
    return given === null ? launchVariable(facts, FROM_VARIABLE[option] ?? '') !== null : isOn(given);
  });

/** Returns the type that the next start asks for; null if that is not known. A wrapper is taken to do as it did before. */
export function nextBridgeType(facts: HostFacts): BridgeType | null {
  const byFiles = typeInFiles(facts);
  const next = nextLaunch(facts);
  if (byFiles !== 'bridged_fastdp' || (next?.hasAllOptions && next.hasAllVariables)) return byFiles;
  return facts.setup?.containerArguments
    ? typeAskedBy((option) => isOn(runningOptions(facts)(option)))
    : null;
}

/** Returns the type of a host's bridge; null if it has none, or that is not known. */
export function bridgeType({ bridge, path }: HostFacts): BridgeType | null {
  const state = knownValue(bridge)?.state ?? 'missing';
  return state === 'missing' ? null : (path.kind ?? 'bridge');
}

/** Whether the router of a host, and that of any peer, says that it has fast datapath. */
type RunningFastdp = { readonly here?: boolean; readonly anywhere?: boolean };

function remedyFor(facts: HostFacts, existing: BridgeType, { anywhere }: RunningFastdp): Message {
  if (existing !== 'bridge')
    return `Give its settings ${ASKED_BY[existing]} again, or reboot the host, which deletes the bridge.`;
  // `set` needs all peers to run, and refuses to change the MTU of those that have fast datapath.
  const onAll = isContainerRunning(facts) && !anywhere ? msg`, or on all peers: ${SET_NO_FASTDP}` : '';
  return msg`For fast datapath, see that modprobe openvswitch works there, and reboot the host. To keep the plain bridge, add ${NO_FASTDP}=1 to the environment file there${onAll}.`;
}

/** Weave calls this an inconsistent bridge state. It takes over an empty bridge. */
const loneDatapathObstacle = ({ bridge, path }: HostFacts): Obstacle | null =>
  knownValue(bridge)?.state === 'missing' && path.kind === 'bridged_fastdp'
    ? fatalObstacle(
        (on) => msg`Weave can't start again on ${on}: its bridge is gone, but the link "datapath" is left.`,
        msg`Reboot the host, or first run there: ${shellRef('ip link add weave type bridge')}.`,
      )
    : null;

/** Returns an obstacle if the next start would refuse the bridge that a host has. */
export function bridgeTypeObstacle(facts: HostFacts, fastdp: RunningFastdp = {}): Obstacle | null {
  const [existing, next] = [bridgeType(facts), nextBridgeType(facts)];
  if (existing === null) return loneDatapathObstacle(facts);
  if (next === null || existing === next) return null;
  // A snapshot may tell no type.
  if (existing === 'bridge' && fastdp.here) return null;
  const cause =
    existing === 'bridge'
      ? `it has a plain bridge, as on a kernel without openvswitch, and ${NO_FASTDP} is not set`
      : `its bridge has the type ${existing}, and its settings ask for ${next}`;
  return fatalObstacle(
    (on) => msg`Weave can't start again on ${on}: ${cause}.`,
    remedyFor(facts, existing, fastdp),
  );
}

/** Whether weave would fall back to a plain bridge at its first start with these settings, and refuse it at its second. */
export const wouldFallBack = (facts: HostFacts): boolean =>
  knownValue(facts.openvswitch) === false && typeInFiles(facts) !== 'bridge';

/** Returns an obstacle for a host that `wouldFallBack`. */
export const fallbackObstacle = (facts: HostFacts): Obstacle | null =>
  wouldFallBack(facts)
    ? fatalObstacle(
        (on) =>
          msg`The kernel of ${on} has no openvswitch. Without ${NO_FASTDP}, weave would start there only once after each boot.`,
        msg`Install that module, so that modprobe openvswitch works. Or let all peers use sleeve: ${SET_NO_FASTDP}.`,
      )
    : null;

/** Returns an obstacle if the modules of the kernel don't tell whether a first start gets the bridge that it asks for. */
export function modulesObstacle(facts: HostFacts): Obstacle | null {
  const { openvswitch } = facts;
  if (typeInFiles(facts) === 'bridge') return null;
  if (knownValue(openvswitch) === 'deleted')
    return fatalObstacle(
      (on) =>
        msg`The modules of the running kernel are gone from ${on}, as after an update, so weave can't load openvswitch.`,
      'Reboot the host into its new kernel first.',
    );
  if (openvswitch.known || openvswitch.reason === 'unasked') return null;
  const where = openvswitch.reason === 'no-modules' ? 'on the machine that runs the container' : 'there';
  return uncheckedObstacle(
    (on) =>
      msg`Whether the kernel of ${on} has openvswitch is not known, because ${openvswitch.because}. Without it, weave would start there only once after each boot.`,
    `To be sure, run modprobe openvswitch ${where}.`,
  );
}
