import { consoleCommand, type Message, msg } from '../../base/text/message.ts';
import { displayPath, formatLocation } from '../files/unit-directives.ts';
import type { HostFacts, Setup } from '../host-facts.ts';
import { fatalObstacle, type Obstacle } from './obstacle.ts';
import { analyzeStartup } from './startup.ts';

// The reasons why a change can't edit the list of peers on a host. Both findings and checks report them.

/** The command that moves the list of peers into an environment file on every host. */
export const ADOPT_COMMAND = consoleCommand('adopt');

const PLATFORMS: Readonly<Record<NonNullable<Setup['platform']>, string>> = {
  kubernetes: 'Kubernetes runs weave on',
  plugin: "Weave runs as Docker's plugin (v2) on",
  'no-systemd': 'There is no systemd on',
};

/**
 * Returns the sentence that says why these hosts can be watched but not changed, such as that Kubernetes runs weave.
 */
export const describeUnsupportedPlatform = (platform: keyof typeof PLATFORMS, hosts: Message): Message =>
  msg`${PLATFORMS[platform]} ${hosts}, so weave-console can show this cluster but can't change it.`;

/**
 * Returns an obstacle if a host's list of peers is in its unit or only in its container, where `adopt` must move it
 * from.
 * Returns null otherwise, and on an unsupported platform such as Kubernetes.
 */
export const adoptionObstacle = (facts: HostFacts): Obstacle | null => {
  const { list, peers } = analyzeStartup(facts);
  if (facts.setup?.platform) return null;
  if (list.kind === 'no-unit')
    return fatalObstacle(
      (on) => msg`Weave on ${on} has no systemd unit, and its list of peers is only in its container.`,
      msg`To give it a unit and an environment file: ${ADOPT_COMMAND}.`,
    );
  if (list.kind !== 'unit') return null;
  const where =
    peers?.length === 0 ? 'takes no list of peers from an environment file' : 'contains the list of peers';
  return fatalObstacle(
    (on) => msg`The unit of ${on} ${where} (${formatLocation(list.place)}).`,
    msg`Changes need the list in an environment file. To move it there: ${ADOPT_COMMAND}.`,
  );
};

/**
 * Returns an obstacle that the user must fix by hand: the unit is not understood, it takes its list from another
 * file than the config names, or a second unit launches weave.
 */
export const manualFixObstacle = (facts: HostFacts): Obstacle | null => {
  const { list } = analyzeStartup(facts);
  const { setup, file } = facts;
  if (setup?.platform) return null;
  if (list.kind === 'unclear') {
    const reason = `${formatLocation(list.place)} ${list.why}`;
    return fatalObstacle(
      (on) => msg`Where weave gets its list of peers on ${on} is not understood: ${reason}.`,
      'Change the unit by hand: ' +
        'let it run weave launch $PEERS itself, and set PEERS in a file that it names in EnvironmentFile=.',
    );
  }
  if (list.kind === 'file' && list.file !== file) {
    const used = displayPath(list.file.name);
    const configured = displayPath(file.name);
    return fatalObstacle(
      (on) =>
        msg`The unit of ${on} takes ${list.variable} from ${used}, but the config here names ${configured}.`,
      'Remove "environmentFile" from the config.',
    );
  }
  const [other] = setup?.otherUnits ?? [];
  if (other === undefined) return null;
  return fatalObstacle(
    (on) => msg`Both ${setup?.unit} and ${other} launch weave on ${on}.`,
    'Disable one of them there.',
  );
};

/** The explanation and advice for a cluster in which no host lists all peers. */
export const NO_FULL_LIST = {
  because: 'No host lists all peers. Weave has discovered the others by itself.',
  remedy: msg`To write the complete list on every host: ${ADOPT_COMMAND}.`,
} as const;
