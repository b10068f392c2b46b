// The lists that the reference and the man page share, and that the program has no table for.
import { hostDefaults } from '../../source/disk/inventory.ts';
import type { Definition } from './markdown.ts';

/** The environment variables that the program reads. */
export const environment: readonly Definition[] = [
  ['WEAVE_CONSOLE_CLUSTER', 'The cluster to use if the command line names none.'],
  ['WEAVE_CONSOLE_OPERATOR', 'Your name in locks and logs, if people share the local account.'],
  ['NO_COLOR', 'Turns colour off, as `--no-color` does.'],
  ['LC_ALL, LC_CTYPE, LANG', 'A locale without UTF-8 has the same effect as `--ascii`.'],
  ['INK_SCREEN_READER', 'With the value `true`, the console prints text for a screen reader.'],
  ['SSH_AUTH_SOCK', 'The socket of your SSH agent.'],
  ['VISUAL, EDITOR', 'The editor for `config edit`. The default is `vi`.'],
  [
    'XDG_CONFIG_HOME, XDG_STATE_HOME, XDG_CACHE_HOME',
    'Replace `~/.config`, `~/.local/state` and `~/.cache`.',
  ],
  ['NODE_DISABLE_COMPILE_CACHE', 'With the value `1`, no compiled code is cached.'],
];

/** The files on the machine that runs the program. */
export const localFiles: readonly Definition[] = [
  [
    '~/.config/weave-console/config.json',
    'Your clusters. On macOS it is in `~/Library/Preferences/weave-console`.',
  ],
  ['~/.local/state/weave-console/journal/', 'The log of each change, which `history` reads.'],
  [
    '~/.local/state/weave-console/traffic/',
    'The last traffic test of each cluster. You can delete these files.',
  ],
  [
    '~/.local/state/weave-console/peers/',
    'Which peer each host was when this machine last saw it. You can delete these files.',
  ],
  ['~/.cache/weave-console/', 'Compiled code, for a faster start. You can delete this folder.'],
];

/** The files that changes leave on the peers. */
export const peerFiles: readonly Definition[] = [
  [`${hostDefaults.stateDir}/lock.json`, 'The lock record, which says who is making which change.'],
  [`${hostDefaults.stateDir}/lock.before`, 'The record that the last takeover replaced.'],
  [`${hostDefaults.stateDir}/lock.running`, 'It is locked while a command of a change runs.'],
  [`${hostDefaults.stateDir}/lock.guard`, 'It is locked while the record is replaced.'],
  [
    `${hostDefaults.stateDir}/lock.log`,
    'The audit log, with a line for each time that the lock was taken or released.',
  ],
  [
    `${hostDefaults.stateDir}/units`,
    'The units that the last stop of weave took down, and whether they were started again.',
  ],
  [
    `${hostDefaults.stateDir}/applications`,
    "The host's applications, if the lock record has no room for them.",
  ],
  [
    `${hostDefaults.stateDir}/added`,
    'The added names and exposed addresses that weave has yet to get back after a stop.',
  ],
  [
    `${hostDefaults.stateDir}/job`,
    'The times, exit codes and last output of the last restart that the host ran by itself.',
  ],
  [`${hostDefaults.stateDir}/job.output`, 'The output of that restart, while it runs.'],
  [`${hostDefaults.stateDir}/patched`, 'The change that last ran the hook `patch`, and its result.'],
  [`${hostDefaults.stateDir}/drained`, 'The change that has drained the host.'],
  [
    `${hostDefaults.stateDir}/after-start-owed`,
    'It is there while the host owes its hook `after-start`. Every user of the host can see that.',
  ],
  [`${hostDefaults.stateDir}/NAME.log`, 'The unfiltered output of the last run of the hook NAME.'],
  [`${hostDefaults.stateDir}/reclaimed`, 'The marks of peers that were removed as dead.'],
  [`${hostDefaults.runtimeDir}/lock`, 'The file that a console keeps locked while it makes a change.'],
  [`${hostDefaults.runtimeDir}/holder`, 'The process that last held that file.'],
  [`${hostDefaults.runtimeDir}/written`, 'The number of its last write of the record.'],
  ['/run/lock/weave-console.lock', 'It is locked too, to keep out consoles that use lock format 1.'],
  [
    `${hostDefaults.runtimeDir}.notice`,
    'The kind and the start of the running change, or that one is unfinished. Every user of the host can read it.',
  ],
  [
    'FILE.weave-console-ID',
    'The backup of a file that a change replaced. Its name begins with `.old.` if systemd would read it otherwise. Only root can read it.',
  ],
];

/** The examples of the man page. */
export const examples: readonly Definition[] = [
  ['weave-console demo', 'Try the console on a simulated cluster.'],
  ['weave-console --read-only ops@web1', 'Watch the cluster that the host web1 belongs to.'],
  [
    'weave-console config add prod --hosts 10.0.0.11,10.0.0.12 --user ops',
    'Save a cluster under the name prod.',
  ],
  ['weave-console status prod --json', 'Print the state of the cluster prod for a script.'],
  ['weave-console status --all', 'Check all clusters of the config, and exit with the worst code.'],
  ['weave-console plan add 10.0.0.16', 'Print what adding this host would do, and change nothing.'],
  ['weave-console add 10.0.0.16 --reason CHG-77', 'Add the host. You confirm each step.'],
  ['weave-console resume', 'Continue a change that you or a colleague left unfinished.'],
  ['weave-console history show last --markdown', 'Print the record of the last change for a ticket.'],
];
