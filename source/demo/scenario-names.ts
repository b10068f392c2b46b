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
  'moved-host',
  'clones',
  'fresh-hosts',
  'returned-peer',
  'old-weave',
  'containers',
  'cut-off',
  'slow-links',
  'big',
] as const;

/** The name of one of the demo's scenarios. */
export type ScenarioName = (typeof scenarioNames)[number];

/** The number of containers on each peer of a demo that has some, unless `--containers` says otherwise. */
export const USUAL_CONTAINERS = 4;
