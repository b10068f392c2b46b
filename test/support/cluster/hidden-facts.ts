import type { ApplicationFacts } from '../../../source/host/applications/application-facts.ts';
import { type Fact, readFact } from '../../../source/host/facts/fact.ts';
import type { Known } from '../../../source/host/facts/known.ts';
import { allFacts, factTable } from '../../../source/host/facts/table.ts';
import { HOST_END, ProbeFields } from '../../../source/host/probe-fields.ts';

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

const fieldsOf = ({ fields }: Fact<unknown>): string => Object.keys(fields).join('|');

const CONTAINERS = fieldsOf(factTable.containers);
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
  'an unread conntrack table': without('conntrack'),
  'half a line about the conntrack table': without('conntrack', '= conntrack 99'),
  'a failing df': without('short-of|disk|boot-id', '! disk failed df'),
  'output that ends after its first line': () => '\n= pace 0 0.10 2\n',
  'output that ends halfway': (output) => output.slice(0, output.length / 2),
};

/** The fields of the unit and its files, which are no declared facts. */
const SETUP_FIELDS = `uid unit unit-read unit-line unit-source unit-digest file environment environment-secret
  container-arguments running-password-digest resolved|unresolved`.split(/\s+/);

/** Hides a fact as the probe does if its program fails. */
export const failureOf = (fact: Fact<unknown>): Hiding => failureIn(fieldsOf(fact));

/** The first of the fields gets the reason. */
function failureIn(fields: string): Hiding {
  return (output) =>
    without(fields)(output).replace(HOST_END, `! ${fields.split('|')[0]} failed a program\n$&`);
}

type KnownPart = {
  [Name in keyof ApplicationFacts]: ApplicationFacts[Name] extends Known<unknown> ? Name : never;
}[keyof ApplicationFacts];

/** The same for each part of the fact `applications` that can be unknown by itself. */
export const partFailures: Readonly<Record<KnownPart, Hiding>> = {
  graph: failureIn('related-units|related-unit'),
  proxyClients: failureIn('proxy-clients|proxy-clients-known|proxy-client|likely-proxy-client'),
  containers: failureIn('container-states|container-state|container-traits'),
  kept: failureIn('kept-unit'),
  keptLists: failureIn('kept-application'),
};

/** All ways to hide a fact, by name. */
export const hidings: Readonly<Record<string, Hiding>> = {
  ...byRights,
  ...byFailure,
  ...Object.fromEntries(SETUP_FIELDS.map((fields) => [`no field ${fields.split('|')[0]}`, without(fields)])),
  ...Object.fromEntries(allFacts.map(([name, fact]) => [`a failed reading of ${name}`, failureOf(fact)])),
  // Where silence is an answer, a host that keeps silent would lie.
  ...Object.fromEntries(
    allFacts
      .filter(([, fact]) => !readFact(fact, new ProbeFields([])).known)
      .map(([name, fact]) => [`no fact ${name}`, without(fieldsOf(fact))]),
  ),
};
