/** A file as a program on its host finds it. */
export type FileRecord = {
  readonly text: string;
  /** `UID:GID`. */
  readonly owner: string;
  readonly mode: string;
  /** The path with all links resolved. */
  readonly target: string;
  /** The device and inode, which are the same on all hosts that share the file. */
  readonly inode: string;
};

/** All that a change could alter on a host. Weave's own unit and container are among the others. */
export type HostRecord = {
  readonly files: Readonly<Record<string, FileRecord>>;
  readonly units: Readonly<Record<string, { isEnabled: boolean; isActive: boolean; restart: string }>>;
  /** `pid` is 0 for a container that doesn't run. `restart` is its restart policy. */
  readonly containers: Readonly<Record<string, { pid: number; restart: string }>>;
  /** The host's entries in weaveDNS. Weave remembers those that were removed. */
  readonly names: Readonly<Record<string, 'listed' | 'removed'>>;
  readonly exposed: readonly string[];
};

/** The records of a site's hosts, by the addresses that a plan has for them. */
export type SiteRecord = Readonly<Record<string, HostRecord>>;

/** Whether a path is one of the console's own records or backups. */
export const isOfConsole = (path: string): boolean => /\/weave-console\/|\.weave-console-[^/]*$/.test(path);
