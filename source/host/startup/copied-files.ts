import type { HostFacts } from '../host-facts.ts';

/**
 * Returns the facts of a host as they will be with a copy of another host's unit and files.
 * A copy has no byte order mark.
 */
export const withCopiedFiles = (
  target: HostFacts,
  { file, start, setup, unitFile }: HostFacts,
): HostFacts => ({
  ...target,
  file: { ...file, flaws: file.flaws.filter(({ kind }) => kind !== 'byte-order-mark') },
  setup,
  unitFile,
  start: { ...target.start, isApiPassed: start.isApiPassed, isRangeGiven: start.isRangeGiven },
});
