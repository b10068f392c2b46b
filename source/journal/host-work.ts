import * as z from 'zod';

/** The schema of `HostWork`. */
export const hostWork = z
  .object({
    host: z.string(),
    /** Who has done the work. After `failed`, the hook patch has not passed, and nobody has made up for that. */
    work: z.enum(['hook', 'by-hand', 'failed', 'none']),
    /** `due`: the host has asked for a reboot, and none was seen. `unknown`: it did not answer at the end of its turn. */
    reboot: z.enum(['yes', 'no', 'due', 'unknown']),
    /** The release of its kernel at the stop of weave, and at its start. */
    before: z.string().nullable(),
    after: z.string().nullable(),
  })
  .readonly();

/** What a maintenance has done to one host. */
export type HostWork = z.infer<typeof hostWork>;
