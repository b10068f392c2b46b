import { ADMIN_UNIT_DIR, findFile } from '../../../cluster/host-layout.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import { withEnvironmentFile, withSystemdFile, withUnitFile } from '../../../host/predicted-facts.ts';
import { type ConfigCopy, copiedEnvironmentText, copiedUnitFileText } from './config-copy.ts';

// Predicts how a target host will look once it has got weave's config files from a source host, so that checks can
// examine the result before anything is written.

/**
 * The target's unit is only replaced if it differs from the source's. This says which settings are compared:
 * `all` when the config is synced, or only those of weave's `launch` when a new host joins.
 */
export type ComparedPart = 'all' | 'launch';

const KEEP_SOURCE_PEERS = null;
const MAIN_UNIT_FILE = null;

/** Returns the facts that the target will have once all of its new files are written. */
export const predictFactsAfterCopy = (copy: ConfigCopy, part: ComparedPart): HostFacts => {
  const { to, targetFacts } = copy;
  const { environmentFiles = [], unitFiles = [] } = to.layout ?? {};
  let facts = targetFacts;

  for (const path of [to.environmentFile, ...environmentFiles]) {
    const text = copiedEnvironmentText(copy, path, KEEP_SOURCE_PEERS);
    if (text !== null) facts = withEnvironmentFile(facts, findFile(targetFacts, path)?.name ?? path, text);
  }

  const unit = copiedUnitFileText(copy, MAIN_UNIT_FILE, part);
  if (unit !== null) facts = withUnitFile(facts, `${ADMIN_UNIT_DIR}/${to.unit}`, unit);

  // Further systemd files, such as drop-ins.
  for (const path of unitFiles) {
    const text = copiedUnitFileText(copy, path, part);
    if (text !== null) facts = withSystemdFile(facts, findFile(targetFacts, path)?.name ?? path, text);
  }
  return facts;
};
