import { exitCode } from '../../source/cli/exit-code.ts';
import type { Definition } from './markdown.ts';

const meanings: Record<keyof typeof exitCode, string> = {
  done: 'The cluster is healthy, or the command succeeded. A change that it names was done, or had nothing to do.',
  failed: 'The command failed, or `find` found no container.',
  usage:
    'An option, the config, a file or the login is wrong, a change is impossible, or the command needs a terminal.',
  degraded:
    '`status`: there are findings, a peer is not ready, the last traffic test failed, or a change is unfinished. `plan`: a check blocks the change. `apply`: the plan no longer holds, or is blocked. `traffic`: traffic fails. A change: its plan is blocked. Or it finished, but traffic fails, a container or unit is not back, an edit was undone, or the host that it was about is lost.',
  noQuorum: '`status`: there is no quorum, or `weave prime` is waiting. `prime`: the cluster is not primed.',
  noAnswer: 'No peer answers.',
  locked:
    '`lock`, `unlock`, `plan`, `apply`, `resume` and a change: the cluster is locked, or a change is unfinished.',
  unfinished:
    'The command was stopped before its end, or you cancelled a change, rolled it back, or left it unfinished.',
  resultUnknown:
    'A change: the result of a step is unknown, or it finished without proof of the traffic of a member that the peers see. `status`: no fault shows, but [a reading failed](not-checked.md). `traffic` and `status --traffic`: some hosts, or the connection, could not be tested. `find`: nothing was found, but some peers could not be searched.',
};

/** Each exit code with its full meaning. `--help` has a short form. */
export const exitCodeRows: readonly Definition[] = Object.entries(exitCode).map(([name, number]) => [
  String(number),
  meanings[name as keyof typeof exitCode],
]);
