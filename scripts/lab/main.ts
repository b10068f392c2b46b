import { spawnSync } from 'node:child_process';
import { Argument, Command, Option } from 'commander';
import { type RegistryState, registryStates } from './internet.ts';
import { Lab } from './lab.ts';
import { onAll } from './processes.ts';
import { type System, systems, type Version, versions } from './releases.ts';
import { checkRequirements } from './requirements.ts';
import { prepareTemplate, publishImages } from './template.ts';
import {
  environmentFile,
  fileOf,
  labVariables,
  scriptFile,
  unitFile,
  unitWith,
  waitForCluster,
} from './weave.ts';

type UpOptions = {
  readonly weave: Version;
  readonly system?: System;
  readonly peers: string;
  readonly spares: string;
};

const chosenLab = (): Lab => {
  if (process.getuid?.() !== 0) throw new Error('The lab needs root.');
  return new Lab(process.env.LAB_NAME ?? 'default');
};

const startCluster = async (lab: Lab, { weave: version, system, ...counts }: UpOptions): Promise<void> => {
  const numbers = Array.from({ length: Number(counts.peers) + Number(counts.spares) }, (_, at) => at + 1);
  const hosts = await lab.create(
    numbers.map((number) => ({ number, name: `h${number}`, version, system, networks: ['login'] })),
  );
  const peers = hosts.slice(0, Number(counts.peers));
  const list = peers.map(({ address }) => address).join(' ');
  await onAll(hosts, async (host) => {
    await host.boot();
    await host.installScript(version, scriptFile);
  });
  await onAll(peers, async (host) => {
    await host.write(environmentFile, fileOf([`PEERS="${list}"`, ...labVariables]));
    await host.write(unitFile, unitWith());
    await host.run('systemctl enable --now weave');
  });
  await waitForCluster(peers);
  for (const host of hosts)
    console.log(`${host.name}  ${host.address}  ${peers.includes(host) ? 'peer' : 'spare'}`);
};

const up = async (options: UpOptions): Promise<void> => {
  const platform = { version: options.weave, system: options.system };
  checkRequirements(platform);
  const lab = chosenLab();
  if (lab.isUp)
    throw new Error(`The lab "${lab.name}" is up already. Take it down, or set LAB_NAME for another.`);
  await prepareTemplate(platform);
  await publishImages(platform.version, platform);
  try {
    await startCluster(lab, options);
  } catch (error) {
    await lab.destroy();
    throw error;
  }
};

const runningLab = (): Lab => {
  const lab = chosenLab();
  if (!lab.isUp) throw new Error(`The lab "${lab.name}" is not up. Start it: npm run lab -- up`);
  return lab;
};

const runOnWorkstation = (command: readonly string[]): void => {
  const [file = '', ...args] = runningLab().onWorkstation(command);
  process.exitCode = spawnSync(file, args, { stdio: 'inherit' }).status ?? 1;
};

const program = new Command('npm run lab --')
  .description('A real Weave Net cluster on this machine. See docs/development/lab.md.')
  .enablePositionalOptions()
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));
program
  .command('up')
  .description('start a primed cluster, and spare hosts')
  .addOption(new Option('--weave <version>', 'the release of weave').choices(versions).default('2.8.1'))
  .addOption(
    new Option('--system <name>', 'what the hosts run; by default what fits the release').choices(
      Object.keys(systems),
    ),
  )
  .addOption(new Option('--peers <count>', 'how many peers').choices([...'0123456']).default('3'))
  .addOption(new Option('--spares <count>', 'how many other hosts').choices([...'0123']).default('1'))
  .action(up);
program
  .command('down')
  .description('stop all hosts, and delete their disks')
  .action(() => chosenLab().destroy());
program
  .command('registry')
  .description('change how the registry answers the hosts')
  .addArgument(new Argument('<state>').choices(registryStates))
  .action((state: RegistryState) => runningLab().internet.setRegistry(state));
program
  .command('ssh <host> [command...]')
  .description('log in to a host')
  .passThroughOptions()
  .action((host: string, command: string[]) => runOnWorkstation(['ssh', host, ...command]));
program
  .command('console [arguments...]')
  .description('run the weave-console of this checkout where it reaches the hosts')
  .passThroughOptions()
  .allowUnknownOption()
  .action((args: string[]) => runOnWorkstation([process.execPath, 'source/bundle/start.ts', ...args]));

await program.parseAsync().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 2;
});
