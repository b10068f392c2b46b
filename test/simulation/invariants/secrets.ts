import type { Log } from '../log.ts';
import type { Host } from '../world/host.ts';
import { passwordIn, sha256 } from '../world/programs.ts';

/**
 * No password is in a log entry, a lock record or a command line, and no checksum by which it could be guessed.
 * A console knows a new password before any host does, so all of these are kept, and searched at the end.
 */
export const watchSecrets = (hosts: readonly Host[], log: Log) => {
  const secrets = new Map<string, string>();
  const files = new Map<Host, string | null>();
  const records = new Set<string | null>();
  const entries: unknown[] = [];
  const learn = (file: string | null): void => {
    const password = passwordIn(file);
    if (password === null || file === null) return;
    // The texts are searched as JSON.
    secrets.set(JSON.stringify(password).slice(1, -1), 'A password');
    secrets.set(sha256(password), 'The checksum of a password');
    secrets.set(sha256(file), 'The checksum of a file with a password');
  };
  return {
    follow: (): void => {
      for (const host of hosts) {
        records.add(host.lock.record);
        const file = host.environmentFile;
        if (files.get(host) === file) continue;
        files.set(host, file);
        learn(file);
      }
    },
    logged: (entry: unknown): void => void entries.push(entry),
    judge: (): void => {
      if (secrets.size === 0) return;
      const places = {
        'a log': JSON.stringify(entries),
        'a lock record': [...records].join('\n'),
        'a command line': JSON.stringify(hosts.map(({ commandLines }) => commandLines)),
      };
      for (const [place, text] of Object.entries(places))
        for (const [secret, what] of secrets)
          if (text.includes(secret)) log.violate('secret', `${what} is in ${place}.`);
    },
  };
};
