import { memoize } from '../../base/memoize.ts';
import type { Message } from '../../base/text/message.ts';
import { type Names, render } from '../../base/text/render.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import { viewNames } from '../../cluster/describe/names.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import { pathOnHost } from '../../cluster/host-layout.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { isRollingBack } from '../engine/rollback.ts';
import type { Run } from '../engine/run.ts';
import { currentStep } from '../engine/run-steps.ts';
import { buildStages, currentStage } from '../engine/stages.ts';
import { changeState } from '../saved-state.ts';

/**
 * Returns the name to show for a host of a change, or its address if no name is known. A host that is not a peer yet
 * goes by the host name that was read from it.
 */
export const hostName = ({ context, procedure, saved }: Run, id: HostAddress): string => {
  if (context === null) return id;
  const known = displayName(context.view, id);
  if (known !== id) return known;
  const reading = context.readings.get(id);
  if (reading?.kind === 'facts' && reading.facts.hostname !== '') return reading.facts.hostname;
  // Once a dead peer is removed, only the saved state has its name.
  return (id === procedure.target && changeState.read(saved).confirmWord) || id;
};

/** Returns `[address, name]` for each host of a change that has a name. */
export const hostNamePairs = (run: Run): readonly (readonly [HostAddress, string])[] =>
  run.procedure.hosts
    .map(({ address }) => [address, hostName(run, address)] as const)
    .filter(([address, name]) => name !== address);

/** Returns how the messages of a change are written: its own hosts by name, and any other by address. */
export const runNames = memoize((run: Run): Names => {
  const names = new Map(hostNamePairs(run));
  const cluster = run.context && viewNames(run.context.view);
  return {
    host: (id) => names.get(id) ?? id,
    argument: (id) => (names.has(id) && cluster?.argument(id)) || id,
    path: (on, path) =>
      pathOnHost(path, run.procedure.hosts.find(({ address }) => address === on)?.layout?.root),
    clusterOptions: cluster?.clusterOptions,
  };
});

/** Renders a message of a change as one line. */
export const renderForRun = (run: Run, message: Message): string => render(message, runNames(run));

/** Returns the title of a change: `Restart 10.0.0.12`, or `Start 10.0.0.12` if weave was stopped there. */
export const titleOfChange = (run: Run): Message => {
  const { title, titleWithout, rollback } = run.procedure;
  if (rollback && isRollingBack(run)) return rollback.title;
  if (titleWithout === undefined || run.context === null) return title;
  const hasWork = buildStages(run).some(({ steps }) => steps.some(({ id }) => id === titleWithout.step));
  return hasWork ? title : titleWithout.title;
};

/** Returns the title of a change with the name and the address of each host that it is about: `Add h6 (10.0.0.16)`. */
export const fullTitle = (run: Run): string => {
  const hosts = changedHosts(run.procedure);
  const host = (id: HostAddress) => {
    const name = hosts.includes(id) ? hostName(run, id) : id;
    return name.includes(id) ? name : `${name} (${id})`;
  };
  return render(titleOfChange(run), { host });
};

/** Returns the title of the current stage, or of the current step if it is in none, with host names. */
export const currentStageTitle = (run: Run): string =>
  renderForRun(run, (currentStage(run) ?? currentStep(run))?.title ?? '');
