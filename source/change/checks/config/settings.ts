import { groupsBy } from '../../../base/majority.ts';
import { listHosts, listNames } from '../../../base/text/formatting.ts';
import { consoleCommand, hostRef, type Message, messageKey, msg } from '../../../base/text/message.ts';
import { containerLaunch } from '../../../cluster/adoption.ts';
import { portSuffix } from '../../../host/address.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { withSecretsRevealed } from '../../../host/predicted-facts.ts';
import { disablesCheckpoint } from '../../../host/release.ts';
import { BY_SCRIPT, FROM_VARIABLE } from '../../../host/startup/container-launch.ts';
import { nextVersion } from '../../../host/startup/next-version.ts';
import { pendingSettings } from '../../../host/startup/pending-settings.ts';
import {
  type Assignments,
  assignVariables,
  factsAfterEdit,
  nextPassword,
} from '../../../host/startup/settings-edit.ts';
import { analyzeStartup, launchOption, launchPeers, passedVariables } from '../../../host/startup/startup.ts';
import { SYNC_ADVICE } from '../../../host/sync-advice.ts';
import { nearestSetting, weaveSettings } from '../../../weave/settings.ts';
import {
  type Check,
  type CheckContext,
  check,
  checkOn,
  mandatoryCheckOn,
  readsOn,
  withReads,
} from '../check.ts';
import { checkFactsOfEach, factsOfHosts, lookUpHost } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { inconclusive, warn } from '../result.ts';

// Checks for a change of variables in the environment files. A value of null unsets its variable.
// The systemd unit passes the variables to the weave script, which turns some into launch options of weave.
// `FROM_VARIABLE` maps each such option to its variable (`port` to WEAVE_PORT). `BY_SCRIPT` has the script's defaults.

/**
 * The launch options that must not change through a variable of the user's own, as in OPTIONS="--name x". Each has the
 * reason, or what to do instead.
 */
const GUARDED_OPTIONS: Readonly<Record<string, string>> = {
  'ipalloc-range': 'Weave would delete its address data. Create a new cluster instead.',
  iprange: 'Weave would delete its address data. Create a new cluster instead.',
  name: 'A peer under another name loses its addresses.',
  nickname: 'Every peer needs a name of its own.',
  host: 'Every peer has an address of its own. Edit each host by hand.',
  awsvpc: 'Peers with and without it carry no traffic for each other. Create a new cluster instead.',
  'db-prefix': 'Weave would no longer find its address data.',
  'expect-npc': 'It is for Kubernetes, whose policy controller must then allow all traffic of containers.',
  ...Object.fromEntries(
    ['weave-bridge', 'datapath', 'host-root', 'proc-path', 'docker-api'].map((option) => [
      option,
      'The weave script works only with its own value.',
    ]),
  ),
  // Options for which a plain restart is not enough. They must be set through weave's own variable.
  ...Object.fromEntries(
    Object.entries(FROM_VARIABLE)
      .filter(([, name]) => weaveSettings.get(name)?.rollout !== 'restart')
      .map(([option, name]) => [option, `That needs more than a restart. Set ${name} instead.`]),
  ),
};

/** Returns the launch option that the weave script makes of this variable, if any. */
const optionOf = (name: string) =>
  Object.keys(FROM_VARIABLE).find((option) => FROM_VARIABLE[option] === name);

/** Returns what would win over a variable in the edited files of a host; undefined if nothing would. */
function findOverride(after: HostFacts, name: string, value: string | null): string | undefined {
  const { variables, options } = analyzeStartup(after);
  if ((variables.get(name)?.value ?? null) !== value)
    return `the unit sets ${name} itself. Take it out of the unit by hand first.`;
  for (const dockerArgs of ['WEAVE_DOCKER_ARGS', 'WEAVEEXEC_DOCKER_ARGS']) {
    const words = variables.get(dockerArgs)?.value.split(/\s+/) ?? [];
    const isVisibleInContainer = weaveSettings.get(name)?.shownAs !== undefined;
    if (isVisibleInContainer && words.some((word) => word.startsWith(`${name}=`)))
      return `${dockerArgs} sets ${name}, and wins. Take it out of there first.`;
  }
  const explicitOption = options.findLast(({ option }) => option === optionOf(name));
  // An option that takes its value from the variable, as in `--port $WEAVE_PORT`, doesn't override it.
  if (!explicitOption || explicitOption.valueFrom === name) return undefined;
  return `weave is launched with --${explicitOption.option}, which wins over ${name}. Take that option out by hand first.`;
}

/** Says which of the `GUARDED_OPTIONS` would change other than through its own variable, if any. */
function findGuardedOptionChange(
  before: HostFacts,
  after: HostFacts,
  values: Assignments,
): string | undefined {
  for (const [option, advice] of Object.entries(GUARDED_OPTIONS)) {
    if (launchOption(before, option) === launchOption(after, option)) continue;
    const isSetByItsVariable = values.has(FROM_VARIABLE[option] ?? '');
    if (!isSetByItsVariable) return `this changes --${option}. ${advice}`;
  }
  return undefined;
}

/** Says which entry of PEERS names another port than a new WEAVE_PORT, if any. */
function findPortConflict(after: HostFacts, values: Assignments): string | undefined {
  if (!values.has('WEAVE_PORT')) return undefined;
  const port = `:${values.get('WEAVE_PORT') ?? BY_SCRIPT.port}`;
  const entryWithOtherPort = launchPeers(after)?.find(
    (entry) => portSuffix(entry) !== '' && portSuffix(entry) !== port,
  );
  if (!entryWithOtherPort) return undefined;
  return `PEERS names a port, as in ${entryWithOtherPort}. Take the ports out of PEERS by hand first.`;
}

/** Returns why these values can't be set on a host, as text that follows "On HOST, "; undefined if they can. */
const findObstacle = (facts: HostFacts, values: Assignments): Message | undefined => {
  const before = withSecretsRevealed(facts);
  const after = factsAfterEdit(facts, assignVariables(values));
  if (after === null || facts.file.state !== 'there')
    return msg`the environment file is missing or can't be read. ${SYNC_ADVICE} first.`;
  const setsPeerListVariable = values.has(facts.file.variable);
  if (setsPeerListVariable || `${launchPeers(before)}` !== `${launchPeers(after)}`)
    return msg`this changes the list of peers. Use ${consoleCommand('add')} (or remove, or replace).`;
  if (nextPassword(before) !== nextPassword(after))
    return msg`this changes the password. Use ${consoleCommand('password')}.`;
  for (const [name, value] of values) {
    const override = findOverride(after, name, value);
    if (override !== undefined) return override;
  }
  return findGuardedOptionChange(before, after, values) ?? findPortConflict(after, values);
};

/**
 * Checks that the new values would reach weave on every host, and would change nothing that needs another
 * kind of change.
 */
export const valuesReachWeave = (ids: readonly HostAddress[], values: Assignments): Check =>
  mandatoryCheckOn(ids, 'values-passed', 'The new values reach weave, and change nothing else', (context) => {
    const found = ids.map((id) => {
      const { facts } = lookUpHost(context, id);
      return { id, why: facts && findObstacle(facts, values) };
    });
    return mergeIssues(
      groupsBy(found, ({ why }) => messageKey(why)).map((same) =>
        same[0].why ? msg`On ${listHosts(same)}, ${same[0].why}` : null,
      ),
    );
  });

/** The largest MTU whose packets fit into jumbo frames of 9000 bytes, with the 84 bytes that fast datapath may add. */
const JUMBO_MTU = 8916;

/**
 * Warns of variables that neither weave nor any unit reads, of a new port that a firewall may block, and of
 * too large an MTU.
 */
export const warnOfDoubtfulValues = (ids: readonly HostAddress[], values: Assignments): Check =>
  checkOn(ids, 'names-known', 'Weave or its unit reads these variables', (context) => {
    const all = factsOfHosts(context, ids);
    const isUsed = (name: string) =>
      all.some((facts) => {
        if (passedVariables(facts).names.includes(name)) return true;
        const isBeingUnset = values.get(name) === null;
        return isBeingUnset && analyzeStartup(facts).variables.has(name);
      });
    const port = Number(values.get('WEAVE_PORT'));
    const mtu = Number(values.get('WEAVE_MTU'));
    const warnings: string[] = [];
    for (const name of values.keys()) {
      if (weaveSettings.has(name) || isUsed(name)) continue;
      const nearest = nearestSetting(name);
      const hint = nearest ? ` Did you mean ${nearest}? Then cancel, and correct the name.` : '';
      warnings.push(`Neither weave nor its unit reads ${name}.${hint}`);
    }
    if (port)
      warnings.push(
        `The firewalls between the hosts must let ${port}/tcp and ${port}-${port + 1}/udp through.`,
      );
    if (mtu > JUMBO_MTU)
      warnings.push(
        `An MTU of ${mtu} is too large even for jumbo frames, which allow ${JUMBO_MTU}. Weave would use sleeve, not its fast datapath.`,
      );
    return mergeIssues(warnings.map((text) => warn(text)));
  });

/** Whether the running weave has this value; null if its container doesn't show that variable, or was not read. */
const runsWith = (facts: HostFacts, name: string, value: string | null): boolean | null => {
  const running = containerLaunch(facts);
  const { shownAs, takes } = weaveSettings.get(name) ?? {};
  if (running === null || shownAs === undefined) return null;
  // Newer scripts set CHECKPOINT_DISABLE themselves, whatever the files say, so any value counts as in use.
  const versions = [nextVersion(facts), facts.scriptVersion.known ? facts.scriptVersion.value : null];
  if (name === 'CHECKPOINT_DISABLE' && versions.some(disablesCheckpoint)) return true;
  const scriptDefault = BY_SCRIPT[optionOf(name) ?? ''] ?? '';
  // The script passes a setting on as an environment variable, or as an option: `--port 7000` for WEAVE_PORT=7000.
  const { environment, variables: optionsByVariable } = running;
  const shown = shownAs === 'variable' ? environment.get(name) : optionsByVariable[name];
  const actual = shown || scriptDefault;
  // Any value turns a switch on, so only its presence is compared.
  if (takes === 'switch') {
    const isOn = actual !== '';
    const shouldBeOn = value !== null;
    return isOn === shouldBeOn;
  }
  return actual === (value || scriptDefault);
};

/** Whether a host needs nothing: its files have the values, and its running weave is known to have them, too. */
export const hasValuesInUse = (context: CheckContext, id: HostAddress, values: Assignments): boolean => {
  const { facts, report } = lookUpHost(context, id);
  if (!facts || !report) return false;
  const { variables } = analyzeStartup(withSecretsRevealed(facts));
  return [...values].every(
    ([name, value]) => (variables.get(name)?.value ?? null) === value && runsWith(facts, name, value),
  );
};

/**
 * Checks that the running weave has the new values. Its container doesn't show a user's own variable, such as OPTIONS,
 * so the check also requires that another start would change no launch option (`pendingSettings`).
 */
export const valuesInUse = (
  ids: readonly HostAddress[],
  values: Assignments,
  which: 'new' | 'old' = 'new',
): Check =>
  withReads(
    readsOn(ids, 'launch'),
    check('values-in-use', msg`Weave on ${listHosts(ids)} runs with the ${which} settings`, (context) =>
      checkFactsOfEach(context, ids, (facts, id) => {
        if (containerLaunch(facts) === null)
          return inconclusive(msg`What weave runs with on ${hostRef(id)} is not known.`);
        const outdated = [
          ...[...values]
            .filter(([name, value]) => runsWith(facts, name, value) === false)
            .map(([name]) => name),
          ...pendingSettings(facts).map(({ name }) => name),
        ];
        if (outdated.length === 0) return null;
        return msg`Weave on ${hostRef(id)} doesn't run with the ${listNames([...new Set(outdated)])} of its files.`;
      }),
    ),
  );
