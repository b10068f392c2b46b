import { clean } from '../base/text/clean.ts';
import { tryParseJson } from '../base/text/json.ts';
import type { ProbeFields } from './probe-fields.ts';

// Parses what the probe prints about containers that are not on the weave network:
//
//   = unattached-container 0123456789ab db created        id, name, state
//   = failed-container 0123456789ab always "no network"   id, restart policy, and maybe Docker's error as JSON
//   = possible-sidecar 0123456789ab

/** Whether a word is the first 12 digits of a container's id. */
export const isContainerId = (word: string): boolean => /^[0-9a-f]{12}$/.test(word);

/**
 * Returns the name if it is one that Docker allows, and else the id.
 * Advice names containers in commands that people paste.
 */
export const safeContainerName = (name: string, id: string): string =>
  /^\w[\w.-]{0,199}$/.test(name) ? name : id;

const STATES = ['running', 'starting', 'created', 'stopped'] as const;

/** A container that is not on the weave network now. It may be waiting for an address, or have failed to get there. */
export type UnattachedContainer = {
  readonly id: string;
  readonly name: string;
  /**
   * `starting`: it has run for less than 5 s.
   * `created`: it is set up for a network of weave's plugin, and has never run.
   */
  readonly state: (typeof STATES)[number];
  /** Set if it has no network in Docker, and it is not known whose it shares. */
  readonly mayBeSidecar?: true;
  /** Set if it is meant for the weave network, and Docker could not start it. */
  readonly failure?: {
    /**
     * Docker's error, if it is about the network. Any other may quote the container's command, and stays on the host.
     */
    readonly error: string | null;
    /** Whether its restart policy asks Docker to keep it running. */
    readonly shouldRun: boolean;
  };
};

/** Parses the containers that Docker could not start, by id. */
const readFailures = (fields: ProbeFields) =>
  new Map(
    fields.all('failed-container').map((line) => {
      const [id = '', policy = '', ...words] = line.split(' ');
      const error = tryParseJson(words.join(' '));
      const shouldRun = ['always', 'unless-stopped'].includes(policy);
      return [id, { error: typeof error === 'string' ? clean(error, 300) : null, shouldRun }];
    }),
  );

/** Reads the containers that are not on the weave network from the probe's output. */
export const readUnattached = (fields: ProbeFields): readonly UnattachedContainer[] => {
  const failures = readFailures(fields);
  return fields.all('unattached-container').flatMap((line) => {
    const [id = '', name = '', word] = line.split(' ');
    const state = STATES.find((candidate) => candidate === word);
    if (!isContainerId(id) || state === undefined) return [];
    const doubt = fields.all('possible-sidecar').includes(id) && ({ mayBeSidecar: true } as const);
    return { id, name: safeContainerName(name, id), state, failure: failures.get(id), ...doubt };
  });
};
