import { currentUnresolvedChecks } from '../../../source/change/engine/preconditions.ts';
import type { Arguments } from '../../../source/change/params.ts';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import { waitUntil } from '../../../source/session/emitter.ts';
import { textOf } from '../plans/messages.ts';
import { type TestConsole, withGoal } from './change-console.ts';
import type { AnySite } from './change-site.ts';

// What the tests of `set` and `password` share, on a site of three peers.

export const ODD = ` a "b" 'c' $d \`e\` \\f #ü`;
export const anyWarning = { expects: ['*'] };

export const request = (kind: ChangeKind, args: Arguments = {}) => ({ kind, target: null, reason: '', args });
export const machines = (site: AnySite) => ['h1', 'h2', 'h3'].map((name) => site.demo.testbed.machine(name));
export const running = (site: AnySite) => machines(site).map(({ host }) => host.weaver?.options);
export const files = (site: AnySite) =>
  machines(site).map(({ files }) => files.read(hostPaths.environmentFile));
export const restarts = (site: AnySite) =>
  site.done
    .filter((line) => / systemctl (?:re)?start (?:-- )?weave/.test(line))
    .map((line) => line.split(' ')[0]);
export const editAll = (site: AnySite, place: string, edit: (text: string) => string) => {
  for (const { files } of machines(site)) files.write(place, edit(files.read(place) ?? ''));
};

/** Returns the sentences that block the plan of a change. */
export const blocks = async (
  { service }: TestConsole,
  kind: ChangeKind,
  args: Arguments = {},
): Promise<string> => {
  await service.prepare(null);
  const plan = service.plan(await withGoal(service, request(kind, args)));
  if (!plan.ok) return plan.why;
  const { maintenance } = plan;
  await waitUntil(maintenance, () => maintenance.snapshot().run.phases[0]?.phase !== 'checking' || null);
  const open = currentUnresolvedChecks(maintenance.snapshot().run);
  maintenance.send({ kind: 'pause' });
  return open
    .map(({ because, level, mandatory }) => `${level}${mandatory ? '!' : ''} ${textOf(because)}`)
    .join('\n');
};
