import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { unitName } from './unit.ts';
import { OVERRIDE, PREPARE, toPrepare } from './weave.ts';

/** What a unit lacks to be in charge of the weave that runs. */
export type TakeOver = {
  /** Docker restarts the container, although the unit launches it with `--no-restart`. */
  readonly endsDockerRestarts: boolean;
  /** The unit is not active. `remains`: it has no process while weave runs. */
  readonly start: 'attached' | 'remains' | null;
};

/**
 * `weave launch` fails while weave runs. So the unit starts once with nothing but its last command. It has no ExecStop until it
 * is seen to stay active: a failure must not stop weave.
 */
const SCRIPT = `${PREPARE}${OVERRIDE}start=$1 restarts=$2
exec </dev/null
systemctl enable -- "$unit" || exit
[ "$restarts" = keep ] || docker update --restart=no "$container" >/dev/null || exit
case $start in attached) main="$(command -v docker) attach $container" ;; remains) main=/bin/true ;; *) exit 0 ;; esac
override ExecStartPre= ExecStart= "ExecStart=$main" ExecStartPost= ExecStop= ExecStopPost= Restart=no || exit
systemctl reset-failed -- "$unit" 2>/dev/null
systemctl start -- "$unit" && sleep 1 && [ "$(state_of ActiveState)" = active ]`;

/** Puts the unit in charge of the running weave, without a restart. */
export const takeOver = (peer: HostConfig, { endsDockerRestarts, start }: TakeOver): Command<'changes'> =>
  changes(
    'unit-take-over',
    SCRIPT,
    [...toPrepare(peer), start ?? '-', endsDockerRestarts ? 'no' : 'keep'],
    120_000,
    {
      says: [
        `systemctl enable ${unitName(peer.unit)}`,
        ...(endsDockerRestarts ? ['docker update --restart=no weave'] : []),
        ...(start === null ? [] : [`systemctl start ${unitName(peer.unit)} (without weave launch)`]),
      ].join('; '),
    },
  );
