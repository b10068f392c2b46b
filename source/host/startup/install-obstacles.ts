import { msg, shellRef } from '../../base/text/message.ts';
import { isReadAsRoot } from '../facts/account.ts';
import { displayPath } from '../files/unit-directives.ts';
import type { HostFacts } from '../host-facts.ts';
import { fatalObstacle, type Obstacle } from './obstacle.ts';
import { analyzeStartup } from './startup.ts';

/** Returns an obstacle if SELinux keeps systemd from running the weave script, or from reading a file of the unit. */
export function labelObstacle({ start: { wrongLabels = [] } }: HostFacts): Obstacle | null {
  const [first] = wrongLabels;
  if (first === undefined) return null;
  // The user pastes the command, so only harmless paths go into it.
  const paths = wrongLabels
    .map(({ path }) => (/^[\w/.@+-]+$/.test(path) ? displayPath(path) : 'FILE'))
    .join(' ');
  return fatalObstacle(
    (on) =>
      msg`Weave can't start on ${on}: SELinux keeps systemd from using ${displayPath(first.path)}, which has the label ${first.type}.`,
    msg`Run there as root: ${shellRef(`restorecon -v ${paths}`)}.`,
  );
}

/** Returns an obstacle if the weave script is missing on the host, or systemd may not use it. */
export function scriptObstacle(facts: HostFacts): Obstacle | null {
  const { missingScript } = facts.start;
  if (missingScript === null) return labelObstacle(facts);
  return fatalObstacle((on) => msg`${missingScript} is not there on ${on}.`, 'Install weave first.');
}

/** Returns an obstacle if the script that the unit launches is gone. The facts of polling are enough for that. */
export function lostScriptObstacle(facts: HostFacts): Obstacle | null {
  const { scriptVersion, setup } = facts;
  // Without root, a script in a closed folder seems to be missing.
  if (scriptVersion.known || scriptVersion.reason !== 'missing' || !isReadAsRoot(facts)) return null;
  const launched = analyzeStartup(facts).launch?.script.text;
  if (!launched?.startsWith('/') || !setup?.script?.endsWith(launched)) return null;
  return fatalObstacle(
    (on) => msg`The unit on ${on} runs ${displayPath(launched)}, which is not there.`,
    'Copy the weave script of the same version there from another peer.',
  );
}
