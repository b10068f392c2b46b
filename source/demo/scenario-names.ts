/** The names of the demo's scenarios. They have their own file, so that the command line needn't load the demo to list them. */
export const scenarioNames = [
  'healthy',
  'idle',
  'waiting-for-quorum',
  'partition',
  'dead-peer',
  'stopped-peer',
  'drift',
  'not-uniform',
  'seeded-apart',
  'clones',
  'fresh-hosts',
  'returned-peer',
  'old-weave',
  'slow-links',
  'big',
] as const;

/** The name of one of the demo's scenarios. */
export type ScenarioName = (typeof scenarioNames)[number];
