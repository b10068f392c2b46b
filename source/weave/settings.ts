import { closestMatch } from 'leven';
import { consoleCommand, type Message, msg } from '../base/text/message.ts';

/**
 * What applies a changed setting: a `restart` of one peer after the other, a restart of all peers `together`, the
 * same with a new `mtu` for the bridges, or a `reboot` of one host after the other.
 */
export type Rollout = 'restart' | 'together' | 'mtu' | 'reboot';

/** A variable that the weave script reads. The same in 2.8.1 and 2.9.0, unless its description says otherwise. */
export type WeaveSetting = {
  readonly rollout: Rollout;
  /** Why it needs more than a restart. */
  readonly why?: string;
  /**
   * Set if it has no effect, so that the plan blocks and says what to do instead.
   */
  readonly isIgnored?: true;
  /**
   * Where the running weave shows it: as a `variable` of its container, or as an `option` that the script makes of it.
   */
  readonly shownAs?: 'variable' | 'option';
  /** Its values: a whole number between two limits, or a `switch` that any value turns on. */
  readonly takes?: readonly [least: number, most: number] | 'switch';
};

export const API_VARIABLE = 'DOCKER_API_VERSION';
export const DOCKER_ARGS_VARIABLE = 'WEAVE_DOCKER_ARGS';

const NEW_BRIDGE = "Weave can't change the type of its bridge, and only a reboot removes the old one.";

/** The settings that `set` knows, by their names. */
export const weaveSettings: ReadonlyMap<string, WeaveSetting> = new Map<string, WeaveSetting>([
  ['CHECKPOINT_DISABLE', { rollout: 'restart', shownAs: 'variable', takes: 'switch' }],
  [API_VARIABLE, { rollout: 'restart' }],
  ['DOCKER_BRIDGE', { rollout: 'restart', shownAs: 'variable' }],
  ['DOCKER_CLIENT_ARGS', { rollout: 'restart' }],
  ['IPTABLES_BACKEND', { rollout: 'reboot', isIgnored: true }],
  ['WEAVE_DEBUG', { rollout: 'restart', shownAs: 'variable', takes: 'switch' }],
  [DOCKER_ARGS_VARIABLE, { rollout: 'restart' }],
  ['WEAVE_HTTP_ADDR', { rollout: 'restart', shownAs: 'variable' }],
  [
    'WEAVE_MTU',
    {
      rollout: 'mtu',
      why: 'Large packets get lost while the MTUs differ.',
      shownAs: 'option',
      takes: [576, 65_535],
    },
  ],
  ['WEAVE_NO_BRIDGED_FASTDP', { rollout: 'reboot', why: NEW_BRIDGE, shownAs: 'option', takes: 'switch' }],
  ['WEAVE_NO_FASTDP', { rollout: 'reboot', why: NEW_BRIDGE, shownAs: 'option', takes: 'switch' }],
  [
    'WEAVE_PORT',
    {
      rollout: 'together',
      why: "Peers with different ports can't connect.",
      shownAs: 'option',
      takes: [1, 65_534],
    },
  ],
  ['WEAVE_STATUS_ADDR', { rollout: 'restart', shownAs: 'option' }],
  ['WEAVEEXEC_DOCKER_ARGS', { rollout: 'restart' }],
]);

const USE_UPGRADE = msg`It chooses the images of weave, which must fit its script. Use ${consoleCommand('upgrade')}.`;
const LOSES_CONTAINER = 'With it, the stop of the unit would no longer find the weave that runs.';

/** The variables that `set` refuses, each with the reason and what to do instead. */
export const refusedSettings: readonly (readonly [name: RegExp, why: Message])[] = [
  [/^(?:WEAVE_)?PEERS$/, msg`It says who is a peer. Use ${consoleCommand('add')} (or remove, or replace).`],
  [
    /^(?:WEAVE_)?(?:IPALLOC_(?:RANGE|DEFAULT_SUBNET)|IP_?RANGE)$/,
    'With another IP range, weave deletes its address data and every container needs a new address. ' +
      'Create a new cluster instead.',
  ],
  [/^(?:WEAVE_VERSION|DOCKERHUB_USER)$/, USE_UPGRADE],
  [/^(?:WEAVE_CONTAINER_NAME|DOCKER_HOST|DOCKER_CONTEXT)$/, LOSES_CONTAINER],
];

/** Returns the known setting whose name is nearest to `name`, if any is near. */
export const nearestSetting = (name: string): string | undefined => {
  const wanted = name.toUpperCase();
  const names = [...weaveSettings.keys()];
  return (
    names.find((candidate) => candidate === `WEAVE_${wanted}`) ??
    closestMatch(wanted, names, { maxDistance: Math.ceil(name.length / 3) })
  );
};
