import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { quote } from './quote.ts';
import { scripts } from './scripts.ts';
import { containerName } from './typed-line.ts';
import { unitName } from './unit.ts';
import { weaveSetupArguments } from './weave.ts';

/** What must be done so that the unit is in charge of a weave that already runs. */
export type TakeOverOptions = {
  /** Whether to end Docker's own restarts of the container, since the unit launches it with `--no-restart`. */
  readonly endsDockerRestarts: boolean;
  /**
   * How to start the unit: `attached` to the container, or without a process (`remains`).
   * Null if it is active already.
   */
  readonly start: 'attached' | 'remains' | null;
};

/** Builds the command that enables the unit and puts it in charge of the running weave, without a restart. */
export const unitTakeOver = (
  peer: HostConfig,
  { endsDockerRestarts, start }: TakeOverOptions,
): Command<'changes'> => {
  const unit = unitName(peer.unit);
  const shownCommands = [`systemctl enable ${quote(unit)}`];
  if (endsDockerRestarts) shownCommands.push(`docker update --restart=no ${containerName(peer)}`);
  const does =
    start === null
      ? undefined
      : 'Then the unit is started without its weave launch, since weave runs already.';

  const restartPolicy = endsDockerRestarts ? 'no' : 'keep';
  const args = [...weaveSetupArguments(peer), start ?? '-', restartPolicy];
  return changes('unit-take-over', scripts.unitTakeOver, args, 120_000, {
    says: shownCommands.join('; '),
    does,
  });
};
