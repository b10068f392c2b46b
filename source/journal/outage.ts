import * as z from 'zod';

/** The schema of `LoggedOutage`. */
export const loggedOutage = z
  .object({
    host: z.string(),
    /** What the question said: about so many seconds, or no time. */
    announced: z.union([z.number(), z.enum(['until-started', 'for-good'])]),
    /** When the stop began, by the host's clock. */
    since: z.iso.datetime().nullable(),
    /** The time until weave was started again. Null if it is not known. */
    seconds: z.number().nullable(),
    /** Set if weave was started once more before a console looked, so that it may have run in between. */
    isUpperBound: z.boolean().optional(),
    /** Set until weave is seen back: the command that starts it. */
    startCommand: z.string().optional(),
    /** Set until weave is seen back, if the host was told to start it by itself. */
    isJob: z.boolean().optional(),
  })
  .readonly();

/** A time in which a change had weave stopped on a host. */
export type LoggedOutage = z.infer<typeof loggedOutage>;
