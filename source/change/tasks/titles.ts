import { memoize } from '../../base/memoize.ts';
import { allHostRefs, type Message } from '../../base/text/message.ts';
import { type Names, render } from '../../base/text/render.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import { formatHosts, viewNames } from '../../cluster/describe/names.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { pathOnHost } from '../../cluster/host-layout.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { lookUpHost } from '../checks/host-lookup.ts';
import type { Run } from '../engine/run.ts';
import { currentStep } from '../engine/run-update.ts';
import { changeState, isRollingBack, removalState } from '../saved-state.ts';
import { type Step, stepHosts } from '../steps/step.ts';
import { buildTasks, currentTask } from './tasks.ts';

// Builds the titles and host names in the texts about a change. A `Run` is the state of one change. Screens show a host
// by its label, a shortened form of its full name.

/**
 * Returns the full name of a host of a change, or its address if no name is known. A host that is not a peer yet
 * goes by the host name that was read from it.
 */
const fullHostName = ({ context, procedure, saved }: Run, id: HostAddress): string => {
  if (context === null) return id;
  const nameInView = displayName({ peers: context.view.peers }, id);
  if (nameInView !== id) return nameInView;
  const hostname = lookUpHost(context, id).lastFacts?.hostname;
  if (hostname) return hostname;
  if (id !== procedure.target) return id;
  // The target may be a dead peer that is already removed. Its name then survives only in the change's saved state:
  // as its nickname, or as `confirmWord`, the name that the user types to confirm the change.
  const { confirmWord } = changeState.read(saved);
  if (!confirmWord || confirmWord === id) return id;
  return removalState.read(saved).nickname || confirmWord;
};

/** A run whose texts use the full names of hosts if `hasFullNames` is set, and otherwise their short labels. */
type NamedRun = Run & { readonly hasFullNames?: true };

/** Marks a run so that its texts use full host names. Use it for texts that are stored or must be unambiguous. */
export const withFullNames = memoize(
  (run: Run): NamedRun => (run.context?.view.labels ? { ...run, hasFullNames: true } : run),
);

/** Returns the name to show for a host of a change: its label, or else its full name. */
export const hostName = (run: NamedRun, id: HostAddress): string => {
  const naming = run.hasFullNames ? undefined : run.context?.view.labels?.get(id);
  if (naming === undefined) return fullHostName(run, id);
  const viewKnowsOnlyAddress = naming.name === id && naming.label === id;
  return viewKnowsOnlyAddress ? fullHostName(run, id) : naming.label;
};

/** Returns `[address, full name]` for each host of a change that has a name. */
export const hostNamePairs = (run: Run): readonly (readonly [HostAddress, string])[] =>
  run.procedure.hosts
    .map(({ address }) => [address, fullHostName(run, address)] as const)
    .filter(([address, name]) => name !== address);

/**
 * Returns the formatters with which `render` writes hosts, paths and command arguments in the messages of a change.
 * Hosts that take part in the change appear by name, and all others by address.
 */
export const runNames = memoize((run: NamedRun): Names => {
  const names = new Map(hostNamePairs(run));
  const cluster = run.context && viewNames(run.context.view);
  const host = (id: HostAddress) => (names.has(id) ? hostName(run, id) : id);
  const view = run.hasFullNames ? undefined : run.context?.view;
  return {
    host,
    hosts: view && ((ids) => formatHosts(view, ids, host)),
    argument: (id) => {
      if (!names.has(id)) return id;
      return cluster?.argument(id) || id;
    },
    path: (on, path) =>
      pathOnHost(path, run.procedure.hosts.find(({ address }) => address === on)?.layout?.root),
    clusterOptions: cluster?.clusterOptions,
    isShown: true,
  };
});

/** Renders a message of a change as one line. */
export const renderForRun = (run: Run, message: Message): string => render(message, runNames(run));

/** Returns the title of a change: `Restart 10.0.0.12`, or `Start 10.0.0.12` if weave was stopped there. */
export const titleOfChange = (run: Run): Message => {
  const { title, titleWithout, rollback } = run.procedure;
  if (rollback && isRollingBack(run)) return rollback.title;
  if (titleWithout === undefined || run.context === null) return title;
  // `titleWithout` is the title for when a certain step is not needed, as in the restart of a stopped peer.
  const isStepNeeded = buildTasks(run).some(({ steps }) => steps.some(({ id }) => id === titleWithout.step));
  return isStepNeeded ? title : titleWithout.title;
};

/** Returns the title of a change with the name and the address of each host that it is about: `Add h6 (10.0.0.16)`. */
export const fullTitle = (run: Run): string => {
  const hosts = changedHosts(run.procedure);
  const host = (id: HostAddress) => {
    const name = hosts.includes(id) ? fullHostName(run, id) : id;
    return name.includes(id) ? name : `${name} (${id})`;
  };
  return render(titleOfChange(run), { host });
};

/** Returns the title of the current task, or of the current step if it is in none, with full host names. */
export const currentTaskTitle = (run: Run): string =>
  renderForRun(withFullNames(run), (currentTask(run) ?? currentStep(run))?.title ?? '');

/** Returns the names of the hosts that `steps` run on, as a list. */
export const formatStepHosts = (run: Run, steps: readonly Pick<Step, 'on'>[]): string =>
  renderForRun(run, allHostRefs(new Set(steps.flatMap(stepHosts))));
