import { expect, it } from 'vitest';
import type { Lookups } from '../../../../source/change/params.ts';
import { downloadRelease } from '../../../../source/change/procedures/params/download.ts';
import { standInScript } from '../../../../source/demo/sandbox/scripts.ts';
import { parseScriptRelease } from '../../../../source/disk/weave-script.ts';
import type { HostState } from '../../../../source/host/host-state.ts';

const SCRIPT = { text: standInScript('weave', '2.9.0') };
const PORTAL = { text: '<html>' };
const NO_DNS = { problem: 'curl: (6) Could not resolve host: github.com.' };

/** Downloads through the hosts h0, h1 and so on, which give these answers. */
function download(...answers: Awaited<ReturnType<Lookups['fetchScript']>>[]) {
  const asked: string[] = [];
  const fetchScript: Lookups['fetchScript'] = async (host) => {
    asked.push(host);
    return answers[Number(host.slice(1))] ?? NO_DNS;
  };
  const lookups = { fetchScript, scripts: { identify: parseScriptRelease } } as Lookups;
  const hosts = answers.map((_, at) => ({ peer: { address: `h${at}` } }) as HostState);
  return { asked, result: downloadRelease('2.9.0', lookups, hosts) };
}

it('asks only one host if that can download', async () => {
  const { asked, result } = download(SCRIPT, SCRIPT);
  expect([(await result).release.version, asked]).toEqual(['2.9.0', ['h0']]);
});

it.each([
  ['a portal', [PORTAL]],
  ['another release', [{ text: standInScript('weave', '2.8.1') }]],
  ['twenty hosts without a way out', Array(20).fill(NO_DNS)],
])('goes on after %s', async (_, bad) => {
  expect((await download(...bad, SCRIPT).result).text.reveal()).toBe(SCRIPT.text);
});

it('names each reason, the proxy and --from if no host can', async () => {
  await expect(download(NO_DNS, PORTAL, NO_DNS).result).rejects.toThrow(
    /On h0 h2: curl: \(6\).* On h1: The answer is not the script.* https_proxy in \/etc\/environment.* --from FILE/,
  );
});
