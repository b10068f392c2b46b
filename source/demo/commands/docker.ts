import { CONTAINER_FORMAT } from '../../commands/host-script.ts';
import { dockerIsStopped } from '../releases.ts';
import { runningOn, type Weaver } from '../world/host.ts';
import { optionValue, result, type StandIn, unknownCall } from './command.ts';
import { imageVerbs } from './images.ts';

/** `docker inspect -f FORMAT weave`, for the formats of the console. */
const formats: Readonly<Record<string, (weaver: Weaver, running: boolean) => string>> = {
  '{{.State.Running}}': (_, running) => `${running}`,
  [CONTAINER_FORMAT]: ({ exitCode, pid, options }, running) => {
    const state = {
      Status: running ? 'running' : 'exited',
      Running: running,
      Pid: running ? pid : 0,
      ExitCode: exitCode,
    };
    const password = options.password === null ? '' : `WEAVE_PASSWORD=${options.password}\n`;
    return `${JSON.stringify(state)} {"Name":"no","MaximumRetryCount":0}\nPATH=/usr/sbin:/usr/bin:/sbin:/bin\n${password}`;
  },
};

export const docker: StandIn = (machine, [verb, ...args]) => {
  const { host, files, system } = machine;
  if (verb === '--version') return result(0, `Docker version ${system.docker}, build 297e128\n`);
  if (!machine.dockerRuns) return result(1, '', `${dockerIsStopped}\n`);
  const running = runningOn(host) !== null;
  switch (verb) {
    case 'inspect': {
      const print = formats[optionValue(args, '-f') ?? ''];
      if (print === undefined) return unknownCall('docker inspect', args);
      return host.weaver === null
        ? result(1, '\n', 'Error: No such object: weave\n')
        : result(0, `${print(host.weaver, running)}\n`);
    }
    case 'ps': {
      const all = args.includes('-a');
      const names = [
        ...(running || (all && host.weaver !== null) ? ['weave'] : []),
        ...(all && host.volume !== null ? [`weavevolumes-${machine.scriptVersion}`, 'weavedb'] : []),
      ];
      const id =
        optionValue(args, '--format') === '{{.ID}} {{.Names}}' ? `${host.machineId.slice(0, 12)} ` : '';
      return result(0, names.map((name) => `${id}${name}\n`).join(''));
    }
    case 'rm':
      if (running || host.weaver === null) return result(1);
      host.weaver = null;
      return result(0, 'weave\n');
    case 'logs': {
      if (host.weaver === null) return result(1, '', 'Error: No such container: weave\n');
      const { startedAt } = host.weaver;
      const lines = host.log
        .filter(({ at, from }) => from === 'docker' && at >= startedAt)
        .slice(-Number(optionValue(args, '--tail')));
      return result(0, '', lines.map(({ text }) => `${text}\n`).join(''));
    }
    case 'version':
      if (args.includes('{{.Server.Arch}}')) return result(0, 'amd64\n');
      return result(0, `${system.docker} ${system.oldestDockerApi}\n`);
    case 'info':
      return result(0, `${files.path('var/lib/docker')}\n`);
    default:
      return imageVerbs[String(verb)]?.(machine, args) ?? unknownCall('docker', [String(verb), ...args]);
  }
};
