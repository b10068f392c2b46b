import { lowerFirst } from '../../base/text/formatting.ts';
import { addClusterOptions } from '../../base/text/printed-commands.ts';
import { changedHosts } from '../../cluster/cluster-view.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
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

/** Rewords an accepted warning for the record: `Accept only if it is stopped` becomes `Accepted on the condition that it is stopped`. */
export const rewordAsAccepted = (warning: string): string =>
  warning.replace(/\bAccept(?: only)? if /, 'Accepted on the condition that ');

/** Shortens a step's title to a label for the key bar: `start h6`, `update PEERS`, `remove mark`. */
export const shortTitle = (title: string): string =>
  lowerFirst(title)
    .replace(/ weave on /, ' ')
    .replace(/(?::| (?:on|of|to|from|as|at|that)) .*$/, '')
    .replace(' the ', ' ');

/** Whether the address between `left` and `right` is part of a longer one, or belongs to a command that takes no names. */
const mustKeepAddress = (left: string, right: string): boolean =>
  /^[.:]?\d/.test(right) ||
  /\bssh-keygen -R '?\[?$/.test(left) ||
  /\d\.?$|\b(?:old|new) address $|\bweave-console move (?:\S+ )?$|\bweave (?:connect|forget) (?:[\d.:]+ )*$/.test(
    left,
  );

/** Returns `[address, name]` for each host of a change that has a name. */
export const hostNamePairs = (run: Run): readonly (readonly [HostAddress, string])[] =>
  run.procedure.hosts
    .map(({ address }) => [address, hostName(run, address)] as const)
    .filter(([address, name]) => name !== address);

/** Replaces the host addresses in `text` with their `names`. */
export const replaceAddresses = (names: ReturnType<typeof hostNamePairs>, text: string): string =>
  names.reduce(
    (rest, [address, name]) =>
      rest.includes(address)
        ? rest
            .replaceAll(`${name} (${address})`, () => name)
            .split(address)
            .reduce((left, right) => left + (mustKeepAddress(left, right) ? address : name) + right)
        : rest,
    text,
  );

/** Prepares a text for display: replaces host addresses with names, and adds the cluster's options to the commands in it. */
export const formatForDisplay = (run: Run, text: string): string =>
  addClusterOptions(replaceAddresses(hostNamePairs(run), text), run.context?.view.naming);

/** Returns the title of a change: `Restart 10.0.0.12`, or `Start 10.0.0.12` if weave was stopped there. */
export const titleOfChange = (run: Run): string => {
  const { title, titleWithout, rollback } = run.procedure;
  if (rollback && isRollingBack(run)) return rollback.title;
  if (titleWithout === undefined || run.context === null) return title;
  const hasWork = buildStages(run).some(({ steps }) => steps.some(({ id }) => id === titleWithout.step));
  return hasWork ? title : titleWithout.title;
};

/** Returns the title of a change with the name and the address of each host that it is about: `Add h6 (10.0.0.16)`. */
export const fullTitle = (run: Run): string => {
  const hosts = changedHosts(run.procedure);
  return titleOfChange(run).replace(/\S*\w/g, (word) => {
    const name = hosts.includes(word) ? hostName(run, word) : word;
    return name === word ? word : `${name} (${word})`;
  });
};

/** Returns the title of the current stage, or of the current step if it is in none, with host names. */
export const currentStageTitle = (run: Run): string =>
  formatForDisplay(run, (currentStage(run) ?? currentStep(run))?.title ?? '');
