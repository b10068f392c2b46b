import type { Host } from '../../scripts/lab/host.ts';
import { onAll } from '../../scripts/lab/processes.ts';
import type { PlanContent } from '../../source/change/review/plan-schema.ts';
import type { SiteWords } from '../support/side-effects/judge.ts';
import { type HostRecord, isOfConsole, type SiteRecord } from '../support/side-effects/record.ts';
import type { Site } from './site.ts';

/** Prints five fields for each file. A large file or a program is represented by its checksum. */
const FILES = String.raw`
  find -L /etc /opt /root /home /srv /usr/local \( -path /etc/ssl -o -path /etc/alternatives \) -prune -o -type f -printf '%p\0%U:%G\0%m\0%D:%i\0' 2>/dev/null |
  perl -0 -MCwd=abs_path -ne '
    chomp; push @f, $_; next if @f < 4;
    my $target = abs_path($f[0]);
    if ($target !~ m{^/(?:proc|run|dev|sys)/}) {
      open my $in, "<", $f[0]; my $text = do { local $/; <$in> };
      $text = unpack("%32C*", $text) if $text =~ /\0/;
      print map "$_\0", @f, $target, $text;
    }
    @f = ()'`;

const UNITS = `systemctl show -p Id,UnitFileState,ActiveState,Restart $(cd /etc/systemd/system; find . -maxdepth 1 -type f -name '*.service' ! -name '*@.*' -printf '%f ') docker.service`;

const CONTAINERS = `docker ps -aq | xargs -r docker inspect -f '{{.Name}} {{.State.Pid}} {{.HostConfig.RestartPolicy.Name}}'`;

/** Each `weave launch` installs these by itself. */
const CNI_PLUGIN = /^\/(?:opt\/cni\/bin\/weave-[^/]*|etc\/cni\/net\.d\/10-weave\.conflist)$/;

type Report = {
  readonly Router?: { readonly Name: string };
  readonly DNS?: {
    readonly Entries?: { Hostname: string; Origin: string; Address: string; Tombstone: number }[];
  };
};

const rowsOf = (text: string): string[][] =>
  text.split('\n').flatMap((line) => (line ? [line.split(/ +/)] : []));

async function recordHost(host: Host): Promise<HostRecord> {
  const output = async (script: string) => (await host.attempt(script)).stdout;
  const fields = (await host.run(FILES)).split('\0');
  const files = Array.from({ length: fields.length / 6 }, (_, at) => {
    const [path = '', owner, mode, inode, target, text] = fields.slice(at * 6);
    return [path, { owner, mode, inode, target, text }] as const;
  });
  const units = (await host.run(UNITS)).split('\n\n').map((block) => {
    const unit = Object.fromEntries(block.split('\n').map((line) => line.split('=')));
    return [
      unit.Id,
      {
        isEnabled: unit.UnitFileState === 'enabled',
        isActive: unit.ActiveState === 'active',
        restart: unit.Restart,
      },
    ];
  });
  const report = await output("curl -sm 5 -H 'Accept: application/json' 127.0.0.1:6784/report");
  const { Router, DNS }: Report = JSON.parse(report || '{}');
  // A name that is listed counts over a removed entry of an earlier container.
  const entries = (DNS?.Entries ?? [])
    .filter(({ Origin }) => Origin === Router?.Name)
    .toSorted((a, b) => b.Tombstone - a.Tombstone);
  return {
    files: Object.fromEntries(
      files.filter(([path]) => !isOfConsole(path) && !CNI_PLUGIN.test(path)),
    ) as HostRecord['files'],
    units: Object.fromEntries(units),
    containers: Object.fromEntries(
      rowsOf(await output(CONTAINERS)).map(([name = '', pid, restart]) => [
        name.slice(1),
        { pid: Number(pid), restart: restart || 'no' },
      ]),
    ),
    names: Object.fromEntries(
      entries.map(({ Hostname, Tombstone }) => [Hostname, Tombstone ? 'removed' : 'listed']),
    ),
    exposed: rowsOf(await output('ip -o -4 addr show dev weave')).map(([, , , cidr = '']) => cidr),
  };
}

/** Records the hosts that are up, each under the address that the plan has for it. */
export async function recordSite(site: Site, plan: PlanContent): Promise<SiteRecord> {
  const hosts = site.hosts.filter(({ isUp }) => isUp);
  const records = await onAll(hosts, recordHost);
  return Object.fromEntries(
    hosts.map((host, at) => [addressIn(site, plan, host), records[at] as HostRecord]),
  );
}

const wordsOf = (site: Site, host: Host) => [host.name, host.address, site.peerAddress(host)];

export const addressIn = (site: Site, plan: PlanContent, host: Host): string =>
  plan.hosts.find(({ address }) => wordsOf(site, host).includes(address))?.address ?? host.address;

/** The words of a site that a change may take from its files. The password is the one with which weave runs now. */
export const siteWords = async (site: Site): Promise<SiteWords> => ({
  entries: site.hosts.flatMap((host) => wordsOf(site, host)).flatMap((word) => [word, `${word}:6783`]),
  passwords: [
    (await site.firstPeer.attempt(`docker exec weave sh -c 'echo "$WEAVE_PASSWORD"'`)).stdout.trim(),
  ].filter(Boolean),
});
