import { listNames } from '../../../base/text/formatting.ts';
import { Secret } from '../../../base/text/secret.ts';
import { UsageProblem } from '../../../base/text/usage-problem.ts';
import type { HostState } from '../../../host/host-state.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { downloadUrl, type Release } from '../../../host/release.ts';
import { previewDownload } from '../../../remote/upgrade.ts';
import type { Lookups } from '../../params.ts';

// Releases have no checksum, so one host downloads the script first, and all must get the same bytes.

type Download = { readonly release: Release; readonly text: Secret };
type Failure = { readonly host: HostAddress; readonly problem: string };

/** How many hosts try at once after the first has failed. Each may take a minute to give up. */
const HOSTS_AT_ONCE = 10;
const MOST_PROBLEMS_SHOWN = 3;

async function downloadOn(
  host: HostAddress,
  version: string,
  { fetchScript, scripts }: Lookups,
): Promise<Download | Failure> {
  const answer = await fetchScript(host, previewDownload(downloadUrl(version)));
  if ('problem' in answer) return { host, problem: answer.problem };
  try {
    const release = scripts.identify(answer.text, 'The answer');
    if (release.version === version) return { release, text: new Secret(answer.text) };
    return { host, problem: `The answer is the script of weave ${release.version}.` };
  } catch (error) {
    if (!(error instanceof UsageProblem)) throw error;
    return {
      host,
      problem: 'The answer is not the script of a weave release. It may be the page of a proxy.',
    };
  }
}

function describeFailures(version: string, failures: readonly Failure[]): string {
  const reasons = [...Map.groupBy(failures, ({ problem }) => problem)]
    .slice(0, MOST_PROBLEMS_SHOWN)
    .map(([problem, same]) => `On ${listNames(same.map(({ host }) => host))}: ${problem}`);
  return [
    `No host can download ${downloadUrl(version)}, and nothing was changed.`,
    ...reasons,
    'Check the version. If the hosts need a proxy, set https_proxy in /etc/environment on one of them.',
    'Or download the script yourself, and use --from FILE.',
  ].join(' ');
}

/** Downloads the script of a release through the first of `hosts` that can. Throws a UsageProblem if none can. */
export async function downloadRelease(
  version: string,
  lookups: Lookups,
  hosts: readonly HostState[],
): Promise<Download> {
  const readable = hosts.filter(({ reading }) => reading?.kind === 'facts');
  const untried = (readable.length > 0 ? readable : hosts).map(({ peer }) => peer.address);
  if (untried.length === 0) throw new UsageProblem(`${lookups.view.cluster} has no peers.`);
  const failures: Failure[] = [];
  while (untried.length > 0) {
    const next = untried.splice(0, failures.length === 0 ? 1 : HOSTS_AT_ONCE);
    for (const result of await Promise.all(next.map((host) => downloadOn(host, version, lookups)))) {
      if ('release' in result) return result;
      failures.push(result);
    }
  }
  throw new UsageProblem(describeFailures(version, failures));
}
