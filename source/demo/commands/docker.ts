import { CONTAINER_FORMAT } from '../../commands/host-script.ts';
import { runningOn, type Weaver } from '../world/host.ts';
import { optionValue, result, type StandIn, unknownCall } from './command.ts';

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

export const docker: StandIn = ({ host, files }, [verb, ...args]) => {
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
        ...(all && host.volume !== null ? ['weavevolumes-2.8.1', 'weavedb'] : []),
      ];
      const id =
        optionValue(args, '--format') === '{{.ID}} {{.Names}}' ? `${host.machineId.slice(0, 12)} ` : '';
      return result(0, names.map((name) => `${id}${name}\n`).join(''));
    }
    case 'logs': {
      const lines = host.log
        .filter(({ from }) => from === 'docker')
        .slice(-Number(optionValue(args, '--tail')));
      return result(0, '', lines.map(({ text }) => `${text}\n`).join(''));
    }
    case 'version':
      return result(0, '20.10.24+dfsg1 1.12\n');
    case '--version':
      return result(0, 'Docker version 20.10.24+dfsg1, build 297e128\n');
    case 'info':
      return result(0, `${files.root}\n`);
    case 'images': {
      const [, tag = '2.8.1'] = /^SCRIPT_VERSION="?([\w.]+)/m.exec(files.read('bin/weave') ?? '') ?? [];
      return result(0, `weaveworks/weaveexec:${tag}\nweaveworks/weave:${tag}\nweaveworks/weavedb:latest\n`);
    }
    default:
      return unknownCall('docker', [String(verb), ...args]);
  }
};
