import type { PanelOptions } from '../change/describe/describe.ts';
import type { Run } from '../change/engine/run.ts';
import { describeLikelyCause } from './likely-cause.ts';
import { findObstacles, type Knowledge } from './obstacles.ts';
import { describeOpenFindings } from './open-findings.ts';

/** Returns what the findings add to the panel of a change, which can't ask them itself. */
export const findingsForPanel = (known: Knowledge, { procedure }: Run): PanelOptions => ({
  likelyCause: (blocks) => describeLikelyCause(known.view, procedure, blocks),
  openFindings: () => describeOpenFindings(known.view, procedure),
  findObstacles: (demand) => findObstacles(known, demand),
});
