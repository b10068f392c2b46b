import { fileURLToPath } from 'node:url';
import { Lab } from '../../scripts/lab/lab.ts';
import { addressOn } from '../../scripts/lab/network.ts';
import type { Cleanup } from '../cleanup.ts';
import { CannotMeasure, run } from '../processes.ts';
import { openTallConsole } from './time-change.ts';

export const WEAVE_VERSION = '2.9.0';
const labProgram = fileURLToPath(new URL('../../scripts/lab/main.ts', import.meta.url));

/** A lab with real weave, the addresses of its peers, and that of one more host. */
export type RealCluster = {
  readonly lab: Lab;
  readonly peers: readonly string[];
  readonly spare: string;
  /** Runs a command over a new SSH connection, and returns its output. */
  readonly ssh: (host: string, command: string) => Promise<string>;
};

/** Starts a primed cluster in the lab `bench`, which `cleanup` takes down. */
export const startRealCluster = async (size: number, cleanup: Cleanup): Promise<RealCluster> => {
  const lab = new Lab('bench');
  if (lab.isUp) throw new CannotMeasure('its lab is up already: LAB_NAME=bench npm run lab -- down');
  cleanup.add(() => lab.destroy());
  const up = await run(process.execPath, [labProgram, 'up', '--weave', WEAVE_VERSION, '--peers', `${size}`], {
    limit: 900_000,
    env: { ...process.env, LAB_NAME: lab.name },
  });
  if (up.code !== 0) throw new CannotMeasure(`the lab did not start: ${up.stderr.trim()}`);

  const ssh: RealCluster['ssh'] = async (host, command) => {
    const [file = '', ...args] = lab.onWorkstation(['ssh', host, command]);
    const { code, stdout, stderr } = await run(file, args, { limit: 120_000 });
    if (code !== 0) throw new CannotMeasure(`"${command}" failed on ${host}: ${stderr.trim()}`);
    return stdout;
  };
  const peers = Array.from({ length: size }, (_, index) => addressOn('login', index + 1));
  return { lab, peers, spare: addressOn('login', size + 1), ssh };
};

/** Opens a console on the cluster, with an account that has sudo without a password. */
export const openOnLab = ({ lab, peers }: RealCluster, command: readonly string[], cleanup: Cleanup) =>
  openTallConsole(lab.onWorkstation([...command, '--peers', `ops@${peers[0]}`]), lab.home, cleanup);
