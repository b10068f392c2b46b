// Ways to hide a fact, each as what it makes of the probe's output. test/system/hidden-facts.test.ts has the real probe.

export type Hiding = (output: string) => string;

/** Removes the lines of the fields that match, and prints `instead` in place of the first. */
const without =
  (fields: string, ...instead: readonly string[]): Hiding =>
  (output) => {
    const pending = instead.map((line) => `${line}\n`);
    return output.replace(new RegExp(`^[=!] (?:${fields}) .*\n`, 'gm'), () => pending.splice(0).join(''));
  };

const all =
  (...hidings: readonly Hiding[]): Hiding =>
  (output) =>
    hidings.reduce((text, hide) => hide(text), output);

const CONTAINERS =
  'containers-known|\\w+-containers?|unlinked-confirmed|foreign-name|name-servers|docker-fault';
const FIREWALL = 'firewall\\S*';
const UNIT_TEXT = 'unit-(?:read|source|line|digest|content|file-digest|path)';
const FILE_TEXT = 'environment\\S*|file-(?:content|digest|flaw)';

const unreadableFile = without(FILE_TEXT, '! environment unreadable');
const noDocker = (...said: readonly string[]) =>
  all(
    without('container(?:-\\S+)?|docker|running-\\S+|left-\\S+|image\\S*|trial', ...said),
    without(CONTAINERS, '! containers unlisted'),
  );

/** What an account can't see for lack of rights. */
export const byRights: Readonly<Record<string, Hiding>> = {
  'no root': all(
    without('uid', '= uid 1000'),
    unreadableFile,
    noDocker('! container docker-denied'),
    without(FIREWALL, '! firewall needs-root'),
    without('reclaimed\\S*', '! reclaimed unreadable /var/lib/weave-console'),
  ),
  'no shell': () => 'This account is currently not available.\n',
};

/** Readings that should have worked. */
export const byFailure: Readonly<Record<string, Hiding>> = {
  'an unreadable environment file': unreadableFile,
  'an unreadable audit log': without(
    'reclaimed-known|change',
    '= reclaimed-known yes',
    '! change unreadable /var/lib/weave-console/lock.log',
  ),
  'an unreadable unit': without(UNIT_TEXT),
  'a failing systemctl': without('unit\\S*', '! unit show-failed 1'),
  'a failing docker': all(noDocker('! container docker-down'), without(FIREWALL)),
  'a hanging docker': all(noDocker('= timed-out docker', '! container docker-slow'), without(FIREWALL)),
  'a failing iptables-save': without(FIREWALL, '! firewall failed iptables-save'),
  'a failing ip': all(
    without('route\\S*|address', '! routes failed ip route list'),
    without('bridge\\S*|router-link', '! bridge failed ip link'),
    without(CONTAINERS, '! containers failed ip link'),
  ),
  'a failing df': without('short-of|disk|boot-id', '! disk failed df'),
  'output that ends after its first line': () => '\n= pace 0 0.10 2\n',
  'output that ends halfway': (output) => output.slice(0, output.length / 2),
};

/** A list goes together with the field that vouches for it: without its entries alone, the host would lie. */
const FIELDS = [
  ...[
    'uid',
    'unit',
    'unit-read',
    'unit-line',
    'unit-source',
    'unit-digest',
    'file',
    'environment',
    'environment-secret',
  ],
  ...['container', 'container-arguments', 'running-password-digest', 'docker', 'script-version', 'address'],
  ...['firewall', 'bridge', 'clock-ms', 'trial', 'resolved|unresolved'],
  ...[
    'routes-known|route',
    'images-known|image',
    'ports-known|port-in-use',
    'reclaimed-known|reclaimed',
    CONTAINERS,
  ],
];

/** All ways to hide a fact, by name. */
export const hidings: Readonly<Record<string, Hiding>> = {
  ...byRights,
  ...byFailure,
  ...Object.fromEntries(FIELDS.map((fields) => [`no field ${fields.split('|')[0]}`, without(fields)])),
};
