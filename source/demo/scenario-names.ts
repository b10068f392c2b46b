/**
 * The demo's scenarios and what each shows.
 * They have their own file, so that the command line needn't load the demo to list them.
 */
export const scenarioDescriptions = {
  healthy: 'a healthy cluster without containers',
  idle: 'weave runs, but the cluster is not primed',
  'waiting-for-quorum': 'weave prime waits for stopped peers',
  partition: 'the network is cut in two',
  'dead-peer': 'the last peer is powered off',
  'two-dead-peers': 'the last two peers are powered off',
  'stopped-peer': 'weave is stopped on the last peer',
  drift: 'the peers differ in PEERS and in their units',
  'not-uniform': 'the list of peers is in the unit, and is incomplete',
  'seeded-apart': 'the peers have formed two clusters',
  'moved-host': 'the last peer has a new IP address',
  clones: 'two hosts have the same peer name',
  'fresh-hosts': 'hosts that have never run weave',
  'returned-peer': 'a removed peer is back with its old data',
  'old-weave': 'weave needs an upgrade before Docker is updated',
  containers: 'a healthy cluster with containers',
  applications: 'three replicas with a health check and a hook, under units that need weave',
  'patch-day': 'the same replicas, on hosts with a hook patch; some need a reboot',
  'cut-off': 'a flushed firewall, and a link that loses large packets',
  'slow-links': 'a healthy cluster with slow SSH connections',
  big: 'a healthy cluster of 100 peers',
} as const;

export type ScenarioName = keyof typeof scenarioDescriptions;

export const scenarioNames = Object.keys(scenarioDescriptions) as readonly ScenarioName[];

/** The number of containers on each peer of a demo that has some, unless `--containers` says otherwise. */
export const USUAL_CONTAINERS = 4;
