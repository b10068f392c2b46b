import { cpus, loadavg } from 'node:os';

/** Describes this machine and how busy it is, for the line below a table of figures. */
export const describeMachine = (): string =>
  `${cpus().length} cores of ${cpus()[0]?.model}, Node.js ${process.version}, load ${loadavg()[0]?.toFixed(1)} at the start`;
