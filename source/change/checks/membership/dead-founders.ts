import type { CheckContext } from '../check.ts';
import type { CheckResult } from '../result.ts';

// Before the first prime, no change can remove a dead host: it owns nothing, and the others may be too few for a lock.

export const DEAD_FOUNDER_ADVICE =
  'If a host is dead for good, take it out of the config, and out of PEERS on any host that has it.';

/** Adds the way on to a result that asks for a prime, if too few peers are up for one. */
export function withAdviceIfTooFew({ view }: CheckContext, result: CheckResult): CheckResult {
  const { configured, majority, answering } = view.quorum.mesh;
  if (answering >= majority) return result;
  const lack = `Prime needs ${majority} peers, and weave answers on ${answering} of ${configured}.`;
  return { ...result, details: [`${lack} ${DEAD_FOUNDER_ADVICE} Then restart weave where it runs.`] };
}
