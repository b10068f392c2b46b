import type { HostFacts } from '../host-facts.ts';
import { launchVariable } from './startup.ts';

/**
 * Returns the version of weave that the next start uses: WEAVE_VERSION, or else that of the script; null if not known.
 */
export const nextVersion = (facts: HostFacts): string | null =>
  launchVariable(facts, 'WEAVE_VERSION') ?? (facts.scriptVersion.known ? facts.scriptVersion.value : null);
