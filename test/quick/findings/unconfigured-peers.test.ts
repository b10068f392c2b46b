import { expect, it } from 'vitest';
import { render } from '../../../source/base/text/render.ts';
import { buildView } from '../../../source/cluster/build-view.ts';
import { collectFindings } from '../../../source/findings/index.ts';
import { file } from '../../support/cluster/host-facts.ts';
import { hostState, silent } from '../../support/cluster/host-state.ts';
import { address, all, hosts } from '../../support/cluster/mesh.ts';

/** Returns the advice about PEERS with four hosts, if the config has the first two and these silent ones. */
const adviceWithSilent = (...ids: readonly string[]): string => {
  const list = { file: file([...all(3), 'db.internal']) };
  const configured = [...hosts(2, { 0: list, 1: list }), ...ids.map((id) => hostState(id, silent()))];
  const findings = collectFindings(buildView('c', configured, { now: 1000 }));
  return render(findings.find(({ title }) => title.endsWith('not in the config here'))?.remedy ?? '');
};

it('says that an unknown entry of PEERS may be a member that was never read', () => {
  expect(adviceWithSilent(address(2), 'db-4')).toMatch(
    /^db-4 can't be read, and may be the same under another address\..* If not, add it to the config here\./,
  );
});

it('does not suspect a silent member that has its own entry', () => {
  expect(adviceWithSilent(address(2))).toMatch(
    /^Add it to the config here, which weave-console config edit opens/,
  );
});

it('also suspects a silent host that counts as no member, because PEERS has only addresses', () => {
  const list = { file: file(all(3)) };
  const configured = [...hosts(2, { 0: list, 1: list }), hostState('192.168.0.3', silent())];
  const findings = collectFindings(buildView('c', configured, { now: 1000 }));
  const finding = findings.find(({ title }) => render(title).endsWith('not in the config here'));
  expect(render(finding?.remedy ?? '')).toMatch(/^192\.168\.0\.3 can't be read, and may be the same under/);
});
