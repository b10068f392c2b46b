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
    /** Set until weave is seen back: the command that starts the units that have stopped with it. */
    unitsCommand: z.string().optional(),
    /** Set until weave is seen back, if the host owes after-start: the command that pays that debt. */
    hookCommand: z.string().optional(),
    /** Set until weave is seen back, if the host was told to start it by itself. */
    isJob: z.boolean().optional(),
    /** Set until weave is seen back, if all peers were to restart at the same time. */
    isTogether: z.boolean().optional(),
    /** Set while the host has missed that restart, and the restarted peers don't see it. */
    isCutOff: z.boolean().optional(),
  })
  .readonly();

/** A time in which a change had weave stopped on a host. */
export type LoggedOutage = z.infer<typeof loggedOutage>;

/** The schema of `LoggedJointOutage`. */
export const loggedJointOutage = z
  .object({
    hosts: z.array(z.string()).readonly(),
    isWholeSite: z.boolean(),
    /** The most seconds that the question has announced. */
    announced: z.number(),
    /** The time from the first drain until one of the hosts was seen back in service. Null until then. */
    seconds: z.number().nullable(),
  })
  .readonly();

/** A time in which hosts that were drained at once served nobody. */
export type LoggedJointOutage = z.infer<typeof loggedJointOutage>;

/** The schema of `LoggedDowntime`. */
export const loggedDowntime = z
  .object({
    host: z.string(),
    /** The unit or container. */
    name: z.string(),
    /** The time from its drain, the stop of weave or its own failure until it ran, or was healthy, again. Null until that is seen. */
    seconds: z.number().nullable(),
    /** Set if its beginning or its end has left no trace, as when Docker no longer had the health check. */
    isUpperBound: z.boolean().optional(),
    /** The unit that runs the container. */
    unit: z.string().optional(),
  })
  .readonly();

/** A time in which an application was away during a change. */
export type LoggedDowntime = z.infer<typeof loggedDowntime>;

/** The schema of `LoggedAddressChange`. */
export const loggedAddressChange = z
  .object({
    host: z.string(),
    name: z.string(),
    from: z.string(),
    to: z.string(),
    /** Who was connected to it when the plan was made. */
    clients: z
      .array(z.object({ address: z.string(), host: z.string().nullable(), container: z.string().nullable() }))
      .readonly(),
  })
  .readonly();

/** A container that has come back with another address. */
export type LoggedAddressChange = z.infer<typeof loggedAddressChange>;
