import { clean } from '../base/text/clean.ts';
import { type Message, msg } from '../base/text/message.ts';
import { render } from '../base/text/render.ts';
import { redactUnknownWords } from '../base/text/secret.ts';
import { isAfterword, isDockerLine, redactDockerLine } from './docker-output.ts';

/**
 * The text for each reason that a remote script reports. A reason is a word, followed by data for `%s`, such as a path.
 * Snapshots store the words of `probe` and `lock`, so these never change their meaning.
 */
export const REASONS = {
  /** Why a fact is unknown, as a clause. The probe prints `! FIELD WORD DATA`. */
  probe: {
    missing: '%s does not exist',
    unreadable: 'this user may not read %s',
    empty: '%s is empty, or this user may not read it',
    'no-version': '%s has no SCRIPT_VERSION line, or this user may not read it',
    'no-tool': 'this host has no %s command',
    'no-image': 'Docker lacks the image of the weave script',
    'no-owner': 'the weave script names no owner of its images',
    failed: '%s failed',
    misprints: "the host's iptables is too old to list weave's rules, and that of weave's container failed",
    'show-failed': 'systemctl show ended with exit code %s',
    'inspect-failed': 'docker inspect ended with exit code %s',
    'needs-root': 'that needs root',
    'docker-down': 'docker does not answer on this host',
    'docker-failed': "Docker's unit has failed, and journalctl -u docker says why",
    'docker-masked': "Docker's unit is masked",
    'docker-lacks': 'Docker lacks something that it requires',
    'docker-on-demand': 'Docker starts on demand, and has not run since the boot',
    'docker-refuses': "Docker can't be reached",
    'docker-starting': 'Docker is starting',
    'docker-stopped': 'Docker is stopped',
    'docker-stopping': 'Docker is stopping',
    'docker-hangs': "Docker doesn't answer",
    'docker-spared': 'Docker is left alone during the work on this host',
    'docker-slow': 'docker ran out of time',
    'docker-denied': 'this user may not talk to docker',
    'would-load': 'that would load the kernel module %s',
    'no-diag': "the kernel doesn't answer ss",
    'no-modules': 'this host has no folder of modules for its kernel, as in a container',
    unlisted: 'Docker does not list them for this user',
    'links-hidden': 'this user may not see their links',
  },
  /** Why a part of a host's history is unknown, as a clause. */
  history: {
    cannot: 'this user may not read it',
    missing: 'there is no journalctl',
    slow: 'journalctl ran out of time',
    'foreign-folder': 'other users can write to its folder',
    'foreign-file': 'its folder has files of other users',
  },
  /** Why the lock of a peer can't be used. The text follows the name of the peer. */
  lock: {
    'no-flock': 'this host has no flock (package util-linux); nothing was changed',
    'no-bash': 'this host has no bash, and its sh has no read -t; nothing was changed',
    'foreign-file':
      'a file of the lock is not a regular file, or belongs to another user. Nothing was changed. ' +
      'Check /run/weave-console and /var/lib/weave-console there',
    'foreign-folder':
      'a folder of the lock (runtimeDir, stateDir) is a link, or not only root may write there. ' +
      'Nothing was changed. By default they are /run/weave-console and /var/lib/weave-console: give them to root, and let nobody else write there',
    cannot: 'this account may not use the lock there: it needs root or sudo; nothing was changed',
    flock: 'the file system of runtimeDir does not support flock; set runtimeDir to a local one',
    failed: 'the record could not be written (disk full or read-only?); the old one is unchanged',
  },
  /** Why a command did not run on a host. The fence is the check there that this console still holds the lock. */
  fence: {
    record: (on: Message) =>
      msg`The lock on ${on} no longer belongs to this console, so the command did not run there.`,
    lease: (on: Message) => msg`The lock on ${on} had ended when the command came, so it did not run there.`,
    busy: (on: Message) =>
      msg`A command that was sent before still runs on ${on}, so this one did not run there. Wait for it to end, then try again.`,
    'no-flock': (on: Message) =>
      msg`The lock needs flock (util-linux), which ${on} lacks, so the command did not run there.`,
  },
  /** What a command reports by `scripts/lib/reason.sh`: what happened, whether anything changed, and what to do. */
  command: {
    'file-changed': 'Somebody edited %s meanwhile, so it was not replaced. Try again for a new diff.',
    'input-cut': 'The checksum or content was not fully received. The file is unchanged. Try again.',
    'no-checksum-tool': 'The file is unchanged: the host has no sha256sum, openssl or shasum. Install one.',
    'no-folder': 'The folder %s does not exist, so no file was written. Create it first.',
    'read-only': '%s is not writable. The file is unchanged. Check for a read-only mount or chattr +i.',
    'backup-stays':
      "%s can't be deleted, and may hold the password. Check for a read-only mount or chattr +i.",
    'no-space': 'There is no room to write %s. The file is unchanged. Free some disk space.',
    'no-attributes':
      'The new %s could not get its owner and mode. The file is unchanged. Check that its file system supports them.',
    'read-back-differs':
      'The file was replaced, but now differs from what was written. Check it. Any earlier content is in %s.',
    'no-unit-folder':
      'systemd does not list /etc/systemd/system in its UnitPath, so no unit was written. Install the unit by hand.',
    'packaged-unit': 'The unit is unchanged, because %s is not in /etc/systemd/system. Copy it there.',
    'added-unwritten': "The added names can't be saved in %s, so weave was not stopped. Check its disk.",
    'units-unwritten': "The running units can't be noted in %s, so weave was not stopped. Check its disk.",
    'job-input-cut': 'The restart was not fully received, so weave was not stopped. Try again.',
    'job-unwritten': "The host can't write %s, so weave was not stopped. Check its disk.",
    'job-killed': 'The command was killed, probably at its time limit of %s seconds.',
    'hook-output': 'The host has kept the output of a hook.',
    'hook-begins': 'The hook %s:',
    'hook-passed': 'It has passed.',
    'hook-interrupted': 'It was killed, because the change stopped waiting for it.',
    'hook-failed': 'It ended with exit code %s.',
    'hook-killed': 'It was killed at its time limit of %s seconds.',
    'hook-unheard': 'Its exit code was lost, perhaps in an endless line of output.',
    'hook-unfit': 'It did not run, because its file is missing, not executable, or not safe to run as root.',
    'hook-late':
      'It has not run yet, because %s is still starting. The host waits on, and then runs it. A retry waits for no unit.',
    'hook-unlinked':
      'It has not run yet, because weave has no link to another peer. Unless the host reboots, it runs the hook once there is one.',
    'hook-early': 'It did not run, because %s is not back. Check that first: a retry waits for no unit.',
    'hook-undrained': 'The host is no longer drained, so weave was left alone. Try again.',
    'hook-beside-weave':
      'Weave runs or is about to start, as after a reboot, so the hook did not run. Stop weave there, and try again.',
    'hook-unit-unclear': "Systemd doesn't say that weave has stopped, so the hook did not run. Try again.",
    'hook-changed': 'The hook %s has changed since you confirmed it, so nothing ran. Try again.',
    'weave-silent': "Weave doesn't answer, so no unit was started, and no name or address restored.",
    'marks-unwritten': "The list of removed peers, %s, can't be written and is unchanged. Check its disk.",
    'mark-missing':
      'This change has not marked %s as removed on this host, so rmpeer did not run. Start the removal again.',
    'mark-conflict':
      'Another removal of %s may have run rmpeer, so this one stopped. Check who owns its addresses now.',
    'peer-alive': 'Weave sees %s again, so rmpeer did not run. The peer is alive: check its host.',
    'peers-unknown': 'Weave did not list its peers, so rmpeer did not run. Check that weave runs.',
    'unit-restarts': 'Weave was not reset: Restart= of %s could not be turned off. Is /run writable?',
    'weave-runs': 'Weave is running, so it was not reset. Stop it first.',
    'docker-down': 'Docker does not answer, so the command changed nothing. Start Docker first.',
    'docker-asleep': 'Docker is not running, and was not called, because that would start it.',
    'no-nsenter': 'The host has no nsenter (util-linux), so the MTU is unchanged. Install it first.',
    'no-curl': 'The host has no curl, and no container of weave that has one. Install curl.',
    'prime-waits': 'weave prime waits for more peers, and continues in the background.',
    'start-goes-on': 'The unit is still starting, and continues in the background.',
    'stop-overtaken': 'The unit stops, and a timer or another unit that needs it starts it again.',
    'download-failed': 'The download failed, and nothing was installed: %s',
    'proxy-tried': 'The download is tried again, through the proxy that %s names.',
    'pull-stalled': 'The registry sent nothing for %s seconds.',
    'pull-too-slow': 'The pull took more than 30 minutes.',
    'docker-said': '%s',
    'script-unwritten': 'The new weave script could not be written, and was not installed: %s',
    'script-differs': 'The weave script was discarded: its checksum differs from the plan. Try again.',
    'script-invalid': 'The weave script was discarded: it has a syntax error. Is its source complete?',
    'script-gone': '%s is missing or has changed, so it was not installed. Start the upgrade again.',
  },
} as const;

/** A word by which the probe says why a fact is unknown. */
export type ProbeReason = keyof typeof REASONS.probe;

/** Returns the text for a reason, given as `WORD DATA` and safe to print. Undefined if the word is unknown. */
export const describeReason = (
  group: Exclude<keyof typeof REASONS, 'fence'>,
  reason: string,
): string | undefined => {
  const [word, ...data] = reason.split(' ');
  const text = Object.entries(REASONS[group]).find(([known]) => known === word)?.[1];
  return text?.replace('%s', () => data.join(' '));
};

/** Returns why the fence on a host refused a command. Undefined if the word is unknown. */
export const describeFence = (word: string | null, on: Message): Message | undefined => {
  if (word === null || !Object.hasOwn(REASONS.fence, word)) return undefined;
  return REASONS.fence[word as keyof typeof REASONS.fence](on);
};

/** A reason in a command's output. A login banner or the name of a host may stand before it. */
const REASON_LINE = /^(.*?)weave-console-(reason|fence) (\S+)(.*)$/;

/**
 * Returns a cleaned line of a command's output for people.
 * A reason becomes its sentence, and all remote text is redacted.
 */
export const describeOutputLine = (line: string): string => {
  const [, before = '', kind, word = '', data = ''] = REASON_LINE.exec(line) ?? [];
  if (isDockerLine(line)) return redactDockerLine(line);
  const redactData = word === 'docker-said' && before === '' ? redactDockerLine : redactUnknownWords;
  const text =
    kind === 'fence' ? describeFence(word, 'this host') : describeReason('command', word + redactData(data));
  return text === undefined ? redactUnknownWords(line) : redactUnknownWords(before) + render(text);
};

/** Returns the last line of a command's output that may have the cause of its failure, redacted. */
export const lastErrorLine = (output: string): string => {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const line = lines.findLast((text) => !isAfterword(text)) ?? lines.at(-1);
  return describeOutputLine(clean(line ?? '', 400).trim());
};
