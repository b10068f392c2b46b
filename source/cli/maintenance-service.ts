import packageJson from '../../package.json' with { type: 'json' };
import { systemClock } from '../disk/clock.ts';
import { journalFolder, openJournal } from '../disk/journal.ts';
import { me, newName } from '../disk/names.ts';
import { createLockClient } from '../session/lock/lock-client.ts';
import type { MaintenanceService } from '../session/maintenance/model.ts';
import { openMaintenance } from '../session/maintenance/service.ts';
import type { Session } from '../session/model.ts';
import type { Cluster } from './cluster.ts';
import type { Connections } from './connect.ts';
import { findGoal } from './find-goal.ts';

export const maintenanceServiceOf = (
  { read, change }: Connections,
  session: Session,
  { hostAt, addHost }: Pick<Cluster, 'hostAt' | 'addHost'>,
  resume?: string,
): MaintenanceService =>
  openMaintenance({
    session,
    clock: systemClock,
    lockClient: (ports) => createLockClient(ports, systemClock, newName),
    read,
    change,
    findGoal: (wish) => findGoal(wish, { ...session.snapshot(), read }),
    stranger: hostAt,
    openJournal: (run) => openJournal(journalFolder(), run),
    ...me(),
    version: packageJson.version,
    resume,
    onAdded: addHost,
  });
