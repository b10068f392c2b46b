import { setTimeout as pause } from 'node:timers/promises';
import { createQueue } from '../base/queue.ts';
import { UsageProblem } from '../base/text/usage-problem.ts';
import type { Jump } from '../host/inventory.ts';
import { localUserName } from './local-identity.ts';
import { busyTime, createSshQuery, type SshQuery } from './ssh-query.ts';
import { readSshSettings, type SshHostSettings } from './ssh-settings.ts';

/** A host as it is named to `ssh`, with the options that override ssh_config. */
export type SshTarget = {
  readonly host: string;
  readonly user?: string;
  readonly port?: number;
  readonly jump?: string;
};

/** Parses `[user@]host[:port],...`, nearest first. */
const parseJumps = (text: string): readonly SshTarget[] =>
  text === 'none'
    ? []
    : text.split(',').map((one) => {
        const [, user, host = one, port] =
          /^(?:ssh:\/\/)?(?:(.*)@)?(\[.*\]|[^:]*)(?::(\d+))?$/.exec(one) ?? [];
        return { host: host.replace(/^\[|\]$/g, ''), user, port: port === undefined ? port : Number(port) };
      });

/** A cache of what ssh_config says about hosts. */
export interface SshConfig {
  /** Reads the settings of these hosts and their jump hosts. Throws UsageProblem if ssh reports an error. */
  learn(targets: readonly SshTarget[]): Promise<void>;
  /** Returns the settings of a host; null before `learn`, or without ssh. */
  way(target: SshTarget): SshHostSettings | null;
  /** Returns the jump hosts of a host, nearest first. Throws UsageProblem if they form a loop. */
  jumps(target: SshTarget): readonly Jump[];
}

const targetKey = ({ host, user, port }: SshTarget): string => JSON.stringify([host, user, port]);

/** Creates an empty cache that reads ssh_config by `ssh -G`. */
export const createSshConfig = (ask: SshQuery = createSshQuery()): SshConfig => {
  const known = new Map<string, SshHostSettings | null>();
  const asked = new Map<string, Promise<void>>();
  let defaults: ReturnType<SshQuery> | undefined;
  /** Limits the number of `ssh` processes, since there may be hundreds of hosts. */
  const queue = createQueue(8);

  const way = (target: SshTarget): SshHostSettings | null => known.get(targetKey(target)) ?? null;
  const jumpsOf = (target: SshTarget): readonly SshTarget[] =>
    parseJumps(target.jump ?? way(target)?.proxyJump ?? 'none');

  const read = async (target: SshTarget): Promise<void> => {
    const { host, user, port } = target;
    const options = [...(user ? ['-l', user] : []), ...(port ? ['-p', String(port)] : [])];
    defaults ??= ask(['-F', '/dev/null', 'any']);
    const [output, usual] = await Promise.all([ask([...options, '--', host]), defaults]);
    known.set(targetKey(target), output === null ? null : readSshSettings(host, output, usual ?? ''));
  };

  const learn = async (targets: readonly SshTarget[], behind: readonly string[] = []): Promise<void> => {
    const learnOne = async (target: SshTarget): Promise<void> => {
      const key = targetKey(target);
      if (behind.includes(key)) return;
      await queue(() => {
        if (asked.has(key)) return;
        asked.set(key, read(target));
        return Promise.race([asked.get(key), pause(busyTime, undefined, { ref: false })]);
      });
      await asked.get(key);
      await learn(jumpsOf(target), [...behind, key]);
    };
    await Promise.all(targets.map(learnOne));
  };

  const jumps = (target: SshTarget, behind: readonly string[] = []): readonly Jump[] => {
    const hosts = jumpsOf(target);
    const [first] = hosts;
    if (first === undefined) return [];
    const seen = [...behind, targetKey(target)];
    if (seen.includes(targetKey(first)))
      throw new UsageProblem(
        `ssh_config: the way to ${target.host} leads through ${first.host} again and again. Fix its ProxyJump.`,
      );
    const me = localUserName();
    // For a jump host from our own config, our `user` is the default; ssh_config wins.
    const usual = (target.jump && target.user) || me;
    // Only the nearest can have jump hosts of its own: ssh reaches the others through it.
    return [
      ...jumps(first, seen),
      ...hosts.map((jump): Jump => {
        const { host, port = 22, user = usual } = jump;
        const found = way(jump);
        if (found === null) return { host, port, user };
        const { proxyJump: _, ...rest } = found;
        return { ...rest, user: jump.user === undefined && found.user === me ? usual : found.user };
      }),
    ];
  };
  return { learn, way, jumps: (target) => jumps(target) };
};
