import { setTimeout as pause } from 'node:timers/promises';
import { createQueue } from '../base/queue.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import { decodeUrlUser } from '../host/address.ts';
import type { Jump } from '../host/inventory.ts';
import { localUserName } from './local-identity.ts';
import { busyTime, createSshQuery, type SshQuery } from './ssh-query.ts';
import { readSshSettings, type SshHostSettings } from './ssh-settings.ts';

/** A host as it is named to `ssh`, with the options that override ssh_config. */
export type SshTarget = {
  readonly host: string;
  readonly user?: string;
  readonly port?: number;
  /** The jump hosts from the console's own config, in the format of ProxyJump. */
  readonly jump?: string;
};

/** Parses `[ssh://][user@]host[:port]`. */
const parseJump = (text: string): SshTarget => {
  const [, scheme, given, host = text, port] =
    /^(ssh:\/\/)?(?:(.*)@)?(\[.*\]|[^:]*)(?::(\d+))?$/.exec(text) ?? [];
  const user = scheme && given ? (decodeUrlUser(given) ?? given) : given;
  return { host: host.replace(/^\[|\]$/g, ''), user, port: port === undefined ? undefined : Number(port) };
};

/** Parses the value of ProxyJump: the jump hosts, nearest first. */
const parseJumps = (text: string): readonly SshTarget[] =>
  text === 'none' ? [] : text.split(',').map(parseJump);

/** A cache of what ssh_config says about hosts. */
export interface SshConfig {
  /** Reads the settings of these hosts and their jump hosts. Throws UsageProblem if ssh reports an error. */
  learn(targets: readonly SshTarget[]): Promise<void>;
  /** Returns the settings of a host; null before `learn`, or without ssh. */
  settingsOf(target: SshTarget): SshHostSettings | null;
  /** Returns the jump hosts of a host, nearest first. Throws UsageProblem if they form a loop. */
  jumps(target: SshTarget): readonly Jump[];
}

const targetKey = ({ host, user, port }: SshTarget): string => JSON.stringify([host, user, port]);

/** Creates an empty cache that reads ssh_config by `ssh -G`. */
export const createSshConfig = (ask: SshQuery = createSshQuery()): SshConfig => {
  const settingsByTarget = new Map<string, SshHostSettings | null>();
  const queries = new Map<string, Promise<void>>();
  let defaults: ReturnType<SshQuery> | undefined;
  /** Limits the number of `ssh` processes, since there may be hundreds of hosts. */
  const queue = createQueue(8);

  const settingsOf = (target: SshTarget): SshHostSettings | null =>
    settingsByTarget.get(targetKey(target)) ?? null;
  const listedJumps = (target: SshTarget): readonly SshTarget[] =>
    parseJumps(target.jump ?? settingsOf(target)?.proxyJump ?? 'none');

  /** Asks `ssh` for a host's settings, and once for its built-in defaults, to tell which ones the user has set. */
  const read = async (target: SshTarget): Promise<void> => {
    const { host, user, port } = target;
    const options: string[] = [];
    if (user) options.push('-l', user);
    if (port) options.push('-p', String(port));
    // Without a config file the host's name doesn't matter.
    defaults ??= ask(['-F', '/dev/null', 'any']);
    const [output, defaultOutput] = await Promise.all([ask([...options, '--', host]), defaults]);
    settingsByTarget.set(
      targetKey(target),
      output === null ? null : readSshSettings(host, output, defaultOutput ?? ''),
    );
  };

  /** `visited` has the hosts that led here, so that a loop of jump hosts ends. */
  const learn = async (targets: readonly SshTarget[], visited: readonly string[] = []): Promise<void> => {
    const learnOne = async (target: SshTarget): Promise<void> => {
      const key = targetKey(target);
      if (visited.includes(key)) return;
      await queue(() => {
        if (queries.has(key)) return;
        queries.set(key, read(target));
        // Free the queue's slot after `busyTime` at the latest, so that a stuck `ssh` doesn't delay other hosts.
        // The query keeps running, and is awaited below.
        return Promise.race([queries.get(key), pause(busyTime, undefined, { ref: false })]);
      });
      await queries.get(key);
      await learn(listedJumps(target), [...visited, key]);
    };
    await Promise.all(targets.map(learnOne));
  };

  const resolveJumps = (target: SshTarget, visited: readonly string[] = []): readonly Jump[] => {
    const hosts = listedJumps(target);
    const [first] = hosts;
    if (first === undefined) return [];
    const seen = [...visited, targetKey(target)];
    if (seen.includes(targetKey(first)))
      throw new UsageProblem(
        target.jump
          ? `${target.host} can't be its own jump host. Leave out --jump, or give that host "jump": "none" in the config.`
          : `ssh_config: the way to ${target.host} leads through ${first.host} again and again. Fix its ProxyJump.`,
      );
    const localUser = localUserName();
    // The user for jump hosts that have none: the target's if the console's config lists them, else the local one.
    const defaultUser = target.jump && target.user ? target.user : localUser;
    const withSettings = (jump: SshTarget): Jump => {
      const { host, port = 22, user = defaultUser } = jump;
      const found = settingsOf(jump);
      if (found === null) return { host, port, user };
      const { proxyJump: _, ...settings } = found;
      // `ssh -G` prints the local user if ssh_config names none.
      const namesNoUser = jump.user === undefined && found.user === localUser;
      return { ...settings, user: namesNoUser ? defaultUser : found.user };
    };
    // Only the nearest can have jump hosts of its own: ssh reaches the others through it.
    return [...resolveJumps(first, seen), ...hosts.map(withSettings)];
  };
  return { learn, settingsOf, jumps: (target) => resolveJumps(target) };
};
