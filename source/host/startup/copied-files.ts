import type { HostFacts } from '../host-facts.ts';

/**
 * Returns the facts of a host as they will be with a copy of another host's unit and files.
 * The second parameter is that other host. Copying drops a byte order mark, so that flaw of its file is left out.
 */
export const withCopiedFiles = (
  target: HostFacts,
  { file, start, setup, unitFile, fetches }: HostFacts,
): HostFacts => ({
  ...target,
  file: { ...file, flaws: file.flaws.filter(({ kind }) => kind !== 'byte-order-mark') },
  setup,
  unitFile,
  fetches,
  start: { ...target.start, isRangeGiven: start.isRangeGiven },
});
