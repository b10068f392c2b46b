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

export type ScenarioName = (typeof scenarioNames)[number];
