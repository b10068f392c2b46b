import type { Machine } from './machine/machine.ts';
import type { SshServer } from './ssh-server.ts';

/**
 * Something that a person can do to one demo host. `*` in the texts stands for the host.
 * If `run` returns a text, it replaces `done`.
 */
export type Fault = {
  readonly label: string;
  readonly done?: string;
  readonly possible: (machine: Machine, server: SshServer) => boolean;
  readonly run: (machine: Machine, server: SshServer) => unknown;
};
