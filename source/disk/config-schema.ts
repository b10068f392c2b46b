import { isIP } from 'node:net';
import * as z from 'zod';

const port = z.int().min(1).max(65535);
const hostPort = z
  .string()
  .regex(/^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/, 'must be HOST:PORT, e.g. 127.0.0.1:6782')
  .refine((text) => Number(text.slice(text.lastIndexOf(':') + 1)) <= 65535, 'port must be at most 65535');
/**
 * Whether a text is a host name or IP address that weave and ssh accept, and that is safe for shells and option
 * parsers.
 * Digits and dots must be a complete IPv4 address: `10.0.0.256` is a typo, not a host name.
 */
export const isAddress = (text: string): boolean => {
  if (text.length > 253) return false;
  // A zone, as in `fe80::1%eth0`, is refused.
  if (isIP(text) === 6) return !text.includes('%');
  return /^[0-9.]+$/.test(text) ? isIP(text) === 4 : /^[A-Za-z0-9_][A-Za-z0-9._-]*$/.test(text);
};

const address = z.string().refine(isAddress, {
  error: ({ input }) =>
    `must be a host name or an IP address, not ${JSON.stringify(input)}: a port goes into "port", a user into "user"`,
});
const absolutePath = z.string().regex(/^\/[^\0\n]*$/, 'must be an absolute path');
/**
 * The schema of a user name as `ssh -l` takes it, such as `jane@corp.example` or `CORP\jane`. No word may start with
 * `-`, the name may not end in a backslash, and it has no control characters, quotes or shell operators.
 */
const userName = z.string().regex(/^(?!-|.*\s-|.*\\$)[^\p{C}'`";&<>|(){}]+$/u, 'must be a user name');

/** Whether a text is a user name that is safe to give to ssh. */
export const isUserName = (text: string): boolean => userName.safeParse(text).success;

/** One jump host: `[user@]host[:port]`, with an IPv6 address in brackets. */
const jumpPattern = /^(?:\w[\w.@\\+-]*@)?(?:\[[0-9a-fA-F:.]+\]|[A-Za-z0-9_][A-Za-z0-9._-]*)(?::\d{1,5})?$/;
const isJumpHost = (text: string): boolean => {
  const port = /:(\d+)$/.exec(text)?.[1] ?? 22;
  return jumpPattern.test(text) && Number(port) <= 65535;
};

/** The schema of the `jump` setting: jump hosts as for `ssh -J`, or `none`. */
export const jumpSchema = z
  .string()
  .refine(
    (text) => text.split(',').every(isJumpHost),
    'must be [USER@]HOST[:PORT], several with commas between, nearest first',
  );

/** Settings of a cluster that a single host can override. */
const settings = {
  user: userName.optional(),
  port: port.optional(),
  jump: jumpSchema.optional(),
  identity: z.array(z.string().min(1)).optional(),
  knownHosts: z.array(z.string().min(1)).optional(),
  timeoutMs: z.int().min(5_000).max(600_000).optional(),
  sudo: z.enum(['never', 'passwordless', 'prompt']).optional(),
  weave: absolutePath.optional(),
  unit: z
    .string()
    .regex(/^[A-Za-z0-9@_.:-]+$/, 'must be a unit name')
    .optional(),
  unitFile: z
    .string()
    .regex(/^(?:~\/|\/)[^\0\n]*$/, 'must be an absolute path on this machine, or begin with ~/')
    .optional(),
  environmentFile: absolutePath.optional(),
  stateDir: absolutePath.optional(),
  runtimeDir: absolutePath.optional(),
  machineIdFile: absolutePath.optional(),
  bootIdFile: absolutePath.optional(),
  statusAddress: hostPort.optional(),
  controlAddress: hostPort.optional(),
};

/** A host: `address` identifies it in the cluster, and `host` is where SSH connects, if that differs. */
const host = z.strictObject({ address, host: address.optional(), ...settings });
/** One host as the config file lists it, without defaults. */
export type HostEntry = z.infer<typeof host>;

/** Colours for the name of a cluster. */
export const colors = ['red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white', 'gray'] as const;

export const normalizeColor = (text: string): string => text.trim().toLowerCase();

const color = z.preprocess(
  (given) => (typeof given === 'string' ? normalizeColor(given) : given),
  z.enum(colors),
);

const hosts = z
  .array(host)
  .min(1, 'needs at least one host')
  .max(1000)
  .superRefine((list, context) => {
    const seen = new Set<string>();
    for (const [index, { address }] of list.entries()) {
      if (seen.has(address))
        context.addIssue({ code: 'custom', path: [index, 'address'], message: `${address} is listed twice` });
      seen.add(address);
    }
  });

const cluster = z.strictObject({
  color: color.optional(),
  readOnly: z.boolean().optional(),
  intervalMs: z.int().min(200).max(3_600_000).optional(),
  quietMs: z.int().min(0).max(5_000).optional(),
  bell: z.boolean().optional(),
  ...settings,
  hosts,
});
/** One cluster of the config file, without defaults. */
export type ClusterConfig = z.infer<typeof cluster>;

/** The schema of the config file. Unknown keys are errors, so a typo isn't ignored silently. */
export const configSchema = z
  .strictObject({ schema: z.literal(1), clusters: z.record(z.string(), cluster) })
  .superRefine((config, context) => {
    for (const name of Object.keys(config.clusters))
      if (!/^\P{C}{1,100}$/u.test(name))
        context.addIssue({
          code: 'custom',
          path: ['clusters', name],
          message: 'a name has 1 to 100 characters, all of which can be printed',
        });
  });
export type ConfigFile = z.infer<typeof configSchema>;
