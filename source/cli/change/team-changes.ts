import { clean } from '../../base/text/clean.ts';
import { UsageProblem } from '../../base/text/usage-problem.ts';
import type { ChangeEvidence } from '../../change/history/reconcile.ts';
import { type AuditedChange, auditedChanges } from '../../findings/timeline/audited-changes.ts';
import { loadCluster } from '../cluster/choose-cluster.ts';
import { configuredEntries } from '../cluster/cluster-argument.ts';
import type { CommonOptions } from '../options.ts';
import { askCluster, withAskingNotice } from './ask-peers.ts';

/** What the peers of one cluster know: the changes of the whole team, by the id of their lock. */
export type TeamCluster = {
  readonly evidence: ChangeEvidence;
  readonly changes: ReadonlyMap<string, AuditedChange>;
};

type Selection = Pick<CommonOptions, 'cluster' | 'config'> & { readonly demo?: boolean };

/** Says on standard error that a list may lack changes. The logs of this machine are listed all the same. */
const warnOfGap = (subject: string, why: string): readonly [] => {
  process.stderr.write(
    `weave-console: Changes that others made${subject} are not listed: ${clean(why, 600).replace(/\.$/, '')}.\n`,
  );
  return [];
};

const unlessUsageProblem = (subject: string) => (error: unknown) => {
  if (!(error instanceof UsageProblem)) throw error;
  return warnOfGap(subject, error.message);
};

async function askOne(cluster: string, config: string | undefined): Promise<readonly TeamCluster[]> {
  const subject = ` to ${clean(cluster, 100)}`;
  const ask = async () => {
    const { inventory } = await loadCluster({ cluster, config, color: false });
    const { view, whyNoAudit, ...evidence } = await askCluster(inventory);
    if (whyNoAudit !== undefined) return warnOfGap(subject, `its audit log can't be read (${whyNoAudit})`);
    return [
      { evidence, changes: new Map(auditedChanges(view, evidence).map((change) => [change.id, change])) },
    ];
  };
  return ask().catch(unlessUsageProblem(subject));
}

/** Asks the selected cluster of the config, or else all of them, for their audit logs. */
export const askTeamClusters = ({ cluster, config, demo }: Selection): Promise<readonly TeamCluster[]> => {
  const ask = async () => {
    // The user's own config has the real clusters.
    const entries = demo && config === undefined ? [] : configuredEntries({ config });
    const selected = entries.filter(({ name }) => cluster === undefined || name === cluster);
    return (await Promise.all(selected.map(({ name }) => askOne(name, config)))).flat();
  };
  return withAskingNotice(ask().catch(unlessUsageProblem('')));
};
