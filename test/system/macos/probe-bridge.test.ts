import { describe, expect, it, onTestFinished } from 'vitest';
import { trafficPathOf } from '../../../source/host/host-facts.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { type ProbeOptions, readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const prints = (...lines: string[]) => `cat <<'E'\n${lines.join('\n')}\nE`;
const id = (digit: string) => digit.repeat(64);
const short = (digit: string) => digit.repeat(12);

const link = (name: string, { up = true, master = 'master weave ', mtu = 65_535 } = {}) =>
  `4: ${name}: <BROADCAST,MULTICAST${up ? ',UP,LOWER_UP' : ''}> mtu ${mtu} qdisc noqueue ${master}state UP mode DEFAULT \\    link/ether 12:e0:96:5c:ff:26`;
const BRIDGE = link('weave', { master: '' });
const ROUTER = [link('vethwe-pcap@vethwe-bridge', { master: '' }), link('vethwe-bridge@vethwe-pcap')];

/** What /proc has of a container with an address on docker0, and 10.32.0.1/12 on weave. */
const processFiles = (pid: number, cgroup: string, mask = '0000200A\t00000000\t0001\t0\t0\t0\t0000F0FF') => ({
  [`proc/${pid}/cgroup`]: `1:name=systemd:/\n${cgroup}\n`,
  [`proc/${pid}/net/route`]: `Iface\tDestination\neth0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\nethwe\t${mask}\nethwe\t000000E0\t00000000\t0001\t0\t0\t0\t000000F0\n`,
  [`proc/${pid}/net/fib_trie`]: ['Main:', 'Local:']
    .map(
      (table) =>
        `${table}\n${['10.32.0.1', '127.0.0.1', '172.17.0.2'].map((one) => `   |-- ${one}\n      /32 host LOCAL\n`).join('')}   |-- 10.47.255.255\n      /32 link BROADCAST\n`,
    )
    .join(''),
});

type Given = {
  links?: string[];
  running?: string[];
  names?: string[];
  allocated?: string;
  rules?: string[];
  policy?: string;
  docker?: string;
  files?: Record<string, string>;
  stubs?: Record<string, string>;
  options?: ProbeOptions;
};

const read = ({
  links = [BRIDGE, ...ROUTER],
  running = [],
  names = [],
  allocated = '{}',
  rules = [],
  policy = 'DROP',
  ...given
}: Given) => {
  const host = stubHost({
    id: 'echo 0',
    nft: '',
    systemctl: `[ "$*" != 'show -p UnitPath' ] || echo UnitPath={}/etc/systemd/system`,
    ip: prints(...links),
    curl: `case $* in */ip) echo '${allocated}' ;; *) ${prints(...names)}\n;; esac`,
    'iptables-save': prints('*filter', `:FORWARD ${policy} [0:0]`, ...rules, 'COMMIT'),
    docker: `case $* in\n${given.docker ?? ''}\n*'json .State'*) ${prints('{"Status":"running","Running":true} null', '- --ipalloc-range', '- 10.32.0.0/12', '- --dns-listen-address', '- 172.17.0.1:53')}\n;;\n'ps --format'*) ${prints(...running)}\n;;\n'ps -q') ${prints(...running.map((line) => line.slice(0, 12)))}\n;; esac`,
    ...given.stubs,
  });
  onTestFinished(host.remove);
  const files = {
    'proc/1/cgroup': '0::/init.scope\n',
    'proc/net/udp': 'sl local_address\n',
    'proc/sys/net/bridge/bridge-nf-call-iptables': '1\n',
    ...given.files,
  };
  for (const [name, text] of Object.entries(files)) host.write(name, text, 0o755);
  const peer = inventoryPeer({ environmentFile: `${host.folder}/env`, weave: `${host.folder}/weave` });
  const { stdout } = host.run(readHostCommand(peer, 's', given.options));
  const answer = readHostFacts(stdout);
  if (answer.kind !== 'facts') throw new Error(answer.why);
  const { containers } = answer.facts;
  return {
    facts: answer.facts,
    path: trafficPathOf(answer.facts),
    containers,
    list: containers.known ? containers.value : null,
    stdout,
  };
};

describe('the bridge', () => {
  it.each([
    ['is up', [BRIDGE, ...ROUTER], { state: 'up', mtu: 65_535 }, []],
    [
      'is down',
      [link('weave', { up: false, master: '', mtu: 1376 }), ...ROUTER],
      { state: 'down', mtu: 1376 },
      [],
    ],
    ['is missing', [link('lo', { master: '' })], { state: 'missing' }, []],
    [
      'has lost the router',
      [BRIDGE, link('vethwe-bridge@if3', { master: '' })],
      { state: 'up', mtu: 65_535 },
      [{ link: 'vethwe-bridge', fault: 'off-bridge' }],
    ],
    [
      'has no link to the router',
      [BRIDGE],
      { state: 'up', mtu: 65_535 },
      [{ link: 'vethwe-bridge', fault: 'missing' }],
    ],
    [
      'leads to a fast datapath whose own port is down',
      [
        BRIDGE,
        link('vethwe-bridge@vethwe-datapath'),
        link('vethwe-datapath@vethwe-bridge', { master: 'master datapath ' }),
        link('datapath', { up: false, master: '' }),
      ],
      { state: 'up', mtu: 65_535 },
      [],
    ],
    [
      'is the datapath itself',
      [link('weave', { up: false, master: '' }), link('vxlan-6784')],
      { state: 'up', mtu: 65_535 },
      [],
    ],
  ])('%s', (_, links, bridge, routerLinkFaults) => {
    expect(read({ links }).path).toMatchObject({ bridge: { value: bridge }, routerLinkFaults });
  });

  it('comes with the VXLAN link, if that is down', () => {
    const links = [
      BRIDGE,
      ...ROUTER,
      link('datapath', { master: '' }),
      link('vxlan-6784', { up: false, master: 'master datapath ' }),
      link('vxlan-7', { up: false, master: '' }),
    ];
    expect(read({ links }).path).toMatchObject({ kind: 'bridged_fastdp', downVxlan: 'vxlan-6784' });
  });

  it('comes with the time of a fallback and the MAC addresses of containers, but only during one', () => {
    const using = (time: string, peer: string, name: string) =>
      `2026-01-01T${time}Z INFO: overlay_switch ->[${peer}(h)] using ${name}`;
    const log = prints(
      using('10:00:00', 'aa', 'sleeve'),
      using('10:00:01', 'aa', 'fastdp'),
      using('11:00:00', 'bb', 'sleeve'),
    );
    const given = {
      running: [`${short('a')} web "sh" Up 1 hour`],
      docker: `*--since*) ;;\nlogs*) ${log}\n;;\nexec*) echo ${short('a')} ethwe 02:01 10.32.0.1/12 ;;`,
    };
    expect(read({ ...given, names: ['uses-sleeve'] }).path).toMatchObject({
      sleeveSince: [{ peer: 'bb', time: '2026-01-01T11:00:00.000Z', isRecent: false }],
      containerMacs: new Map([['02:01', 'web']]),
    });
    expect(read(given).path?.containerMacs).toBeUndefined();
  });

  it('is not known if ip fails', () => {
    expect(read({ stubs: { ip: 'exit 1' } }).path?.bridge.known).toBe(false);
  });

  it.each([
    ['fails', 'exit 2'],
    ['dies halfway', 'echo = bridge missing; echo = containers-known yes; echo = firewall accepts; exit 2'],
    ['prints nothing', ''],
  ])('is not known, nor are firewall and containers, if awk %s', (_, awk) => {
    const unknown = { known: false, because: 'awk failed' };
    expect(read({ stubs: { awk } })).toMatchObject({
      path: { bridge: unknown, firewall: unknown },
      containers: unknown,
    });
  });

  it('comes with the size of the conntrack table', () => {
    const files = {
      'proc/sys/net/netfilter/nf_conntrack_count': '250000\n',
      'proc/sys/net/netfilter/nf_conntrack_max': '262144\n',
    };
    expect(read({ files }).path?.conntrack).toMatchObject({ value: { count: 250_000, max: 262_144 } });
    const withoutCount = { ...files, 'proc/sys/net/netfilter/nf_conntrack_count': '' };
    expect(read({ files: withoutCount }).path.conntrack).toMatchObject({ reason: 'empty' });
    expect(read({}).path.conntrack).toMatchObject({ reason: 'missing' });
  });
});

describe('the firewall', () => {
  const WEAVE = '-A FORWARD -i weave -o weave -j ACCEPT';
  const user = (...rules: string[]) => [
    '-A FORWARD -j DOCKER-USER',
    WEAVE,
    ...rules.map((rule) => `-A DOCKER-USER ${rule}`),
  ];
  const dropsAt = (chain: string, position: number, target = 'DROP') => ({
    kind: 'rule',
    chain,
    position,
    target,
  });
  const accepts = { kind: 'accepts' };

  it.each([
    ["has weave's rule", ['-A FORWARD -i docker0 -o weave -j DROP', WEAVE], accepts],
    ['was flushed', [], { kind: 'policy' }],
    [
      'rejects first',
      ['-A FORWARD -j REJECT --reject-with icmp-port-unreachable', WEAVE],
      dropsAt('FORWARD', 1, 'REJECT'),
    ],
    ['rejects last', [WEAVE, '-A FORWARD -j REJECT'], accepts],
    [
      'drops in DOCKER-USER',
      user('-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT', '-j DROP'),
      dropsAt('DOCKER-USER', 2),
    ],
    ['returns before it drops', user('-i weave -j RETURN', '-j DROP'), accepts],
    ['may return before it drops', user('-p tcp -j RETURN', '-j DROP'), { kind: 'depends' }],
    ['drops from another interface', user('-i eth+ -j DROP'), accepts],
    ['drops from a wildcard that fits', user('-i wea+ -j DROP'), dropsAt('DOCKER-USER', 1)],
    ['drops from all but another interface', user('! -i eth0 -j DROP'), dropsAt('DOCKER-USER', 1)],
    ["drops weave's range", user('-s 10.0.0.0/8 -j DROP'), dropsAt('DOCKER-USER', 1)],
    ['drops one container', user('-s 10.32.0.7/32 -j DROP'), { kind: 'depends' }],
    ['drops invalid packets', user('-m conntrack --ctstate INVALID -j DROP'), accepts],
    ['accepts only some ports', user('-p tcp -m tcp --dport 80 -j ACCEPT', '-j DROP'), { kind: 'depends' }],
    [
      'has a comment that looks like a rule',
      user('-m comment --comment "-i eth0 \\" -j ACCEPT" -j DROP'),
      dropsAt('DOCKER-USER', 1),
    ],
    [
      'has a comment of several lines',
      user('-m comment --comment "a\n*nat\n-A b\n" -j DROP'),
      dropsAt('DOCKER-USER', 1),
    ],
    [
      'has a comment that looks like an option',
      user('-m comment --comment -j -j DROP'),
      dropsAt('DOCKER-USER', 1),
    ],
    ['drops in a chain with an odd name', [...user('-j a:"b'), '-A a:"b -j DROP'], dropsAt('a:"b', 1)],
    [
      'logs, and then drops in another chain',
      [...user('-j LOG', '-g SITE'), '-A SITE -j DROP'],
      dropsAt('SITE', 1),
    ],
  ])('%s', (_, rules, verdict) => {
    expect(read({ rules }).path).toMatchObject({ firewall: { value: verdict } });
  });

  it('needs no rule if the policy accepts', () => {
    expect(read({ policy: 'ACCEPT' }).path?.firewall).toEqual({ known: true, value: accepts });
  });

  it('does not matter if bridged packets bypass iptables', () => {
    const files = { 'proc/sys/net/bridge/bridge-nf-call-iptables': '0\n' };
    expect(read({ files }).path?.firewall).toEqual({ known: true, value: accepts });
  });

  it.each([
    ['without root', { id: 'echo 1000' }, 'that needs root'],
    ['if iptables-save fails', { 'iptables-save': 'exit 1' }, 'iptables-save failed'],
  ])('is not known %s', (_, stubs, because) => {
    expect(read({ stubs }).path?.firewall).toMatchObject({ known: false, because });
  });

  const DNS = '-A INPUT -i docker0 -p udp -m udp --dport 53 -j ACCEPT';
  const SSH = '-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT';
  it.each([
    ["has weave's rule", [':INPUT DROP [0:0]', SSH, DNS], false],
    ['was reloaded without it', [':INPUT DROP [0:0]', SSH, '-A INPUT -i lo -j ACCEPT'], true],
    ['drops the port first', ['-A INPUT -p udp -m udp --dport 53 -j DROP', DNS], true],
    [
      'accepts other ports before it rejects',
      ['-A INPUT -p udp -m udp --dport 6783:6784 -j ACCEPT', '-A INPUT -j REJECT', DNS],
      true,
    ],
    [
      'accepts the port in a list',
      [':INPUT DROP [0:0]', '-A INPUT -p udp -m multiport --dports 22,50:60 -j ACCEPT'],
      false,
    ],
    ['accepts some sources', [':INPUT DROP [0:0]', '-A INPUT -s 172.16.0.0/12 -j ACCEPT'], false],
    [
      'drops another port',
      ['-A INPUT -d 172.17.0.1/32 -i docker0 -p udp -m udp --dport 6783 -j DROP'],
      false,
    ],
  ])('drops lookups or not: INPUT %s', (_, rules, isDropped) => {
    expect(read({ rules }).path?.droppedLookups).toEqual(
      isDropped ? expect.objectContaining({ link: 'docker0', port: 53 }) : undefined,
    );
  });

  const ESTABLISHED = '-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT';
  it.each([
    ['only established connections', [ESTABLISHED, '-A INPUT -i lo -j ACCEPT', DNS], ['tcp', 'udp']],
    ['only TCP', ['-A INPUT -p tcp -m tcp --dport 6783 -j ACCEPT'], ['udp']],
    ['some sources', ['-A INPUT -s 10.0.0.0/24 -j ACCEPT'], []],
    ['one interface', ['-A INPUT -i eth1 -j ACCEPT'], []],
  ])('drops new links of weave or not: INPUT accepts %s', (_, rules, protocols) => {
    expect(
      read({ rules: [':INPUT DROP [0:0]', ...rules] }).path?.droppedLinks.map(({ protocol }) => protocol),
    ).toEqual(protocols);
  });

  const nft = (table: string, chain: string, rule: string) => ({
    stubs: {
      nft: prints(
        `table ${table} {`,
        `\tchain ${chain} {`,
        '\t\ttype filter hook forward priority 0; policy accept;',
        `\t\t${rule}`,
        '\t}',
        '}',
      ),
    },
  });
  const legacy = (...lines: string[]) => ({
    files: { 'proc/net/ip_tables_names': 'filter\n' },
    stubs: {
      iptables: "echo 'iptables v1.8.9 (nf_tables)'",
      'iptables-legacy-save': prints('*filter', ...lines),
    },
  });
  it.each<[string, Given, object[]]>([
    ['firewalld', nft('inet firewalld', 'filter_FORWARD', 'reject'), [{ kind: 'firewalld' }]],
    [
      'a table of nftables',
      nft('inet site', 'forward', 'ip saddr 10.0.0.0/8 drop'),
      [{ kind: 'nftables', table: 'inet site' }],
    ],
    ['what nft fails to list', { stubs: { nft: 'exit 1' } }, [{ kind: 'unread', program: 'nft' }]],
    ['no table that only accepts', nft('inet filter', 'forward', 'accept'), []],
    ["no table of Docker's backend nftables", nft('ip docker-bridges', 'filter-FORWARD', 'drop'), []],
    [
      "no rule for a container on a bridge with a site's name",
      { rules: [WEAVE, '*raw', '-A PREROUTING -d 172.20.0.2/32 ! -i bridge1 -j DROP'] },
      [],
    ],
    [
      'such a rule for an address of weave',
      { rules: [WEAVE, '*raw', '-A PREROUTING -d 10.32.0.2/32 ! -i bridge1 -j DROP'] },
      [{ kind: 'iptables' }],
    ],
    ['no chain of iptables itself', nft('ip filter', 'FORWARD', 'drop'), []],
    ['iptables-legacy', legacy(':FORWARD DROP [0:0]'), [{ kind: 'iptables-legacy' }]],
    [
      "no iptables-legacy with only weave's rules",
      legacy('-A INPUT -d 172.17.0.1/32 -i docker0 -p tcp -m tcp --dport 6783 -j DROP'),
      [],
    ],
    ['a rule for some packets', { rules: user('-p tcp -j DROP') }, [{ kind: 'iptables' }]],
    [
      'a rule in another table',
      { rules: [WEAVE, '*mangle', '-A PREROUTING -j DROP'] },
      [{ kind: 'iptables' }],
    ],
  ])('names what it cannot judge: %s', (_, given, filters) => {
    expect(read({ rules: [WEAVE], ...given }).path?.unjudgedFilters).toEqual(filters);
  });

  it('has a checksum that changes with a rule, but not with a counter or a container', () => {
    const digest = (...more: string[]) => read({ rules: [WEAVE, ...more] }).path?.rulesDigest;
    const ofContainer = [
      '-A DOCKER -d 172.17.0.2/32 -j ACCEPT',
      '*raw',
      '-A PREROUTING -d 172.17.0.2/32 ! -i docker0 -j DROP',
    ];
    expect(digest(':INPUT DROP [1:84]', ...ofContainer)).toBe(digest(':INPUT DROP [0:0]'));
    expect(digest('-A FORWARD -j LOG')).not.toBe(digest());
  });

  it("takes weave's rules for encryption neither for a filter nor for a change", () => {
    const rules = [
      WEAVE,
      '-A INPUT -j WEAVE-IPSEC-IN',
      '-A OUTPUT ! -p esp -m policy --dir out --pol none -m mark --mark 0x20000/0x20000 -j DROP',
      '-A WEAVE-IPSEC-IN -s 10.0.0.2/32 -p udp -m udp --dport 6784 -m mark ! --mark 0x20000/0x20000 -j DROP',
      '*mangle',
      '-A WEAVE-IPSEC-IN -s 10.0.0.2/32 -p esp -m esp --espspi 3101 -j WEAVE-IPSEC-IN-MARK',
    ];
    expect(read({ rules }).path).toEqual(read({ rules: [WEAVE] }).path);
  });

  it("knows firewalld by its chains, and weave's rules in the other iptables", () => {
    const given = { rules: ['-A INPUT -j INPUT_direct'], ...legacy('-A FORWARD -o weave -j WEAVE-EXPOSE') };
    expect(read(given).path).toMatchObject({
      hasFirewalldChains: true,
      otherIptables: { backend: 'legacy', hasWeaveRules: true },
    });
  });

  describe('says which rule alone lets containers talk', () => {
    const [ACCEPT, EXPOSE] = [
      '-A FORWARD -i weave -o weave -j ACCEPT',
      '-A FORWARD -o weave -j WEAVE-EXPOSE',
    ];
    it.each<[string, Given, string | undefined]>([
      ["weave's own", { rules: [EXPOSE, ACCEPT] }, 'weave'],
      [
        "weave's own, on an exposed host",
        { rules: [EXPOSE, ACCEPT, '-A WEAVE-EXPOSE -d 10.32.0.0/12 -j ACCEPT'] },
        'weave',
      ],
      ['a copy by hand', { rules: [ACCEPT] }, 'added'],
      ["a copy beside weave's own", { rules: [ACCEPT, EXPOSE, ACCEPT] }, 'added'],
      ['a copy in DOCKER-USER', { rules: user('-i weave -o weave -j ACCEPT') }, 'added'],
      ['none if the policy accepts', { rules: [EXPOSE, ACCEPT], policy: 'ACCEPT' }, undefined],
      [
        'none if the site accepts them',
        { rules: ['-A FORWARD -i weave -j ACCEPT', EXPOSE, ACCEPT] },
        undefined,
      ],
      ['none if they are cut off already', { rules: [] }, undefined],
    ])('%s', (_, given, expected) => {
      expect(read({ ...given, ...legacy() }).path.neededRule).toBe(expected);
    });
  });

  it('keeps its rules on the host', () => {
    expect(read({ rules: user('-m comment --comment "ticket 4711" -j DROP') }).stdout).not.toContain('4711');
  });
});

describe('the containers', () => {
  const links = [BRIDGE, ...ROUTER, link('vethwepl895@if11')];
  const web = `${short('a')} web "/w/w nginx -g 'daem…" Up 2 hours`;
  const files = processFiles(895, `0::/system.slice/docker-${id('a')}.scope`);

  it.each([
    [
      'shares the address of its partner',
      7,
      [{ name: 'exporter', method: 'sidecar', addresses: ['10.32.0.1/12'] }],
    ],
    ['of another container is not on the network', 8, []],
    ['holds the old link of a restarted partner', 8, [{ method: 'attach', addresses: ['10.32.0.1/12'] }]],
  ])('a sidecar %s', (_, inode, sidecars) => {
    const { list } = read({
      links,
      files: { ...files, ...(sidecars.length > 0 && processFiles(896, `0::/docker/${id('b')}`)) },
      running: [`${web} on=bridge`, `${short('b')} exporter "sh" Up 1 hour on=`],
      docker: `*State.Pid*) echo '${id('a')} 895'; echo '${id('b')} 896' ;;`,
      stubs: { ls: `echo "7 $2"; echo "${inode} $3"` },
    });
    expect(list?.attached).toMatchObject([{ name: 'web', method: 'proxy' }, ...sidecars]);
  });

  it.each<[string, Given, true | undefined]>([
    ['may be a sidecar if Docker tells no processes', { docker: '*State.Pid*) exit 124 ;;' }, true],
    ['may be a sidecar if its namespace is hidden', { stubs: { ls: 'exit 2' } }, true],
    ['is no sidecar, whatever else is unknown', { files: { 'proc/net/udp': '' } }, undefined],
    [
      'is no sidecar if it has a network',
      {
        docker: '*State.Pid*) exit 124 ;;',
        running: [`${short('b')} job "sh" Up 1 hour on=bridge`, `${short('c')} c "sh" Up 1 hour on=`],
      },
      undefined,
    ],
  ])('a container without a link %s', (_, given, mayBeSidecar) => {
    const { list } = read({
      running: [`${short('b')} job "sh" Up 1 hour on=`],
      docker: `*State.Pid*) echo '${id('b')} 896' ;;`,
      stubs: { ls: 'echo "8 $2"' },
      ...given,
    });
    expect(list?.unattached?.map((one) => [one.name, one.mayBeSidecar])).toContainEqual([
      'job',
      mayBeSidecar,
    ]);
  });

  it.each([
    ['always w=volume', 'always', [short('a')]],
    [' w=bind', 'no', undefined],
  ])('survive a reset only with /w as a volume: %s', (answer, policy, ids) => {
    const docker = `*.Mounts*) echo '${id('a')} ${answer}' ;;`;
    const { list } = read({ links, files, running: [web], docker, options: { attached: true } });
    expect([list?.attached[0]?.restartPolicy, list?.resetProofIds]).toEqual([policy, ids]);
  });

  it('have their address from /proc, and their names from weaveDNS', () => {
    const names = [
      `${id('a')} 0 web.weave.local. 10.32.0.1`,
      `${id('a')} 1735000000 old.weave.local. 10.32.0.1`,
    ];
    expect(
      read({ links, files, names, running: [web, `${short('b')} other "sh" Up 1 hour`] }).list,
    ).toMatchObject({
      attached: [
        {
          id: short('a'),
          name: 'web',
          method: 'proxy',
          brokenLink: null,
          restartPolicy: null,
          addresses: ['10.32.0.1/12'],
          dnsNames: ['web.weave.local'],
          removedDnsNames: ['old.weave.local'],
        },
      ],
      detached: [],
      otherIds: [short('b')],
      stoppedIds: [],
      stoppingIds: [],
    });
  });

  it.each([
    ['the latest removal of the host name', ['1735000009 Web', '1735000001 web'], 1735000009],
    ['no removal of another name', ['1735000000 old'], undefined],
    ['no removal of a name that is merely absent', [], undefined],
  ])('have %s', (_, removals, at) => {
    const names = removals.map((removal) => `${id('a')} ${removal}.weave.local. 10.32.0.1`);
    const docker = `*.Config.Hostname*) echo '${id('a')} web.weave.local.' ;;`;
    const { list } = read({ links, files, names, running: [web], docker, options: { names: true } });
    expect(list?.attached[0]).toMatchObject({ hostName: 'web.weave.local', hostNameRemovedAt: at });
  });

  it.each<[string, Given, object]>([
    ['were attached by hand', { running: [`${short('a')} web "nginx" Up 2 hours`] }, { method: 'attach' }],
    ['have legacy links', { running: [web.replace('web', 'app/db,web')] }, { name: 'web' }],
    [
      'have control groups of version 1',
      { files: processFiles(895, `4:memory:/docker/${id('a')}`) },
      { name: 'web' },
    ],
    [
      'run on a big-endian processor',
      { files: processFiles(895, `0::/docker/${id('a')}`, '0A200000\t00000000\t0001\t0\t0\t0\tFFF00000') },
      { addresses: ['10.32.0.1/12'] },
    ],
    [
      'have lost the bridge',
      { links: [BRIDGE, link('vethwepl895@if11', { master: '' })] },
      { brokenLink: { name: 'vethwepl895', fault: 'off-bridge' } },
    ],
    [
      'have no known names while weave is silent',
      { stubs: { curl: 'exit 7' } },
      { dnsNames: null, addresses: ['10.32.0.1/12'] },
    ],
    [
      'have a name that is not safe in a shell',
      { running: [web.replace('web', 'a;reboot')] },
      { name: short('a') },
    ],
    [
      'use the plugin',
      {
        links: [BRIDGE, link('vethwl4d1387e7a@if21')],
        docker: `'network ls'*) echo 1 ;; 'network inspect'*) echo ${id('a')} 4d1387e7a5f0 10.32.0.4/12 ;;`,
      },
      { method: 'plugin', brokenLink: null, addresses: ['10.32.0.4/12'] },
    ],
  ])('%s', (_, given, expected) => {
    expect(read({ links, files, running: [web], ...given }).list?.attached).toMatchObject([expected]);
  });

  it.each([
    ['was restarted by Docker', '"nginx" Up 1 second', 'eth0: 1', 1],
    ['is just being attached by the proxy', '"/w/w nginx" Up 1 second', 'eth0: 1', 0],
    ['has got its link meanwhile', '"nginx" Up 2 hours', 'ethwe: 1', 0],
    ['has stopped meanwhile', '"nginx" Up 2 hours', null, 0],
  ])('count as detached or not: one %s', (_, rest, devices, count) => {
    const { list } = read({
      running: [`${short('a')} web ${rest}`],
      allocated: `{"owned":[{"containerid":"${id('a')}","addrs":["10.32.0.3/12"]}]}`,
      docker: `*State.Pid*) echo ${id('a')} ${devices === null ? 0 : 900} ;;`,
      files: { 'proc/900/net/dev': devices ?? '' },
    });
    expect(list?.detached).toEqual(
      [{ id: short('a'), name: 'web', addresses: ['10.32.0.3/12'] }].slice(0, count),
    );
  });

  it('have their restart policy when a change asks', () => {
    const docker = `*RestartPolicy.Name*) ${prints(`${id('a')} always`, `${id('b')} `)}\n;;`;
    expect(read({ links, files, running: [web], docker, options: { attached: true } }).list).toMatchObject({
      attached: [{ restartPolicy: 'always' }],
      stoppedIds: [short('b')],
    });
  });

  it.each([
    ['all of 500 names', 500, undefined],
    ['a mark if not all names fit', 5_000, true],
  ])('have %s', (_, length, hasUnlistedNames) => {
    const names = Array.from(
      { length },
      (_, n) => `${short('a')} 0 customer-${n}.shop.weave.local. 10.32.0.1`,
    );
    const given = { links, files, running: [web] };
    const { list } = read({
      ...given,
      files: { ...given.files, names: names.join('\n') },
      stubs: { curl: `case $* in */ip) echo '{ }' ;; *) cat {}/names ;; esac` },
    });
    expect(list?.hasUnlistedNames).toBe(hasUnlistedNames);
    expect(list?.attached[0]?.dnsNames?.length === length).toBe(!hasUnlistedNames);
  });

  it('come with the names for addresses that are not on this host', () => {
    const names = [
      'weave:extern 0 db.weave.local. 10.32.9.9',
      'weave:extern 9 old.weave.local. 10.32.9.8',
      'weave:expose 0 h1.weave.local. 10.32.0.2',
      `${id('c')} 0 stopping.weave.local. 10.32.0.3`,
    ];
    const allocated = `{"owned":[{"containerid":"weave:expose","addrs":["10.32.0.2/12"]},{"containerid":"${id('c')}","addrs":["10.32.0.3/12"]}]}`;
    expect(read({ names, allocated }).list).toMatchObject({
      foreignNames: [{ owner: 'weave:extern', address: '10.32.9.9', name: 'db.weave.local' }],
      exposed: ['10.32.0.2/12'],
    });
  });

  it('are not known if Docker does not list them', () => {
    expect(read({ docker: `'ps --format'*) exit 1 ;;` }).containers?.known).toBe(false);
  });

  it('are not known if Docker fails to list those of the plugin', () => {
    const given = { links: [BRIDGE, link('vethwl4d1387e7a@if21')], docker: 'network*) exit 1 ;;' };
    expect(read(given).containers).toMatchObject({ known: false, because: 'docker network failed' });
  });

  const weavePs = (ps: string, image: string, env = ''): Given => ({
    docker: `images*) echo ${image} 0123456789ab ;;`,
    running: [web],
    files: {
      env,
      weave: `#!/bin/sh\nSCRIPT_VERSION="2.8.1"\nDOCKERHUB_USER=\${DOCKERHUB_USER:-weaveworks}\n${ps}\n`,
    },
    options: { attached: true },
  });

  it.each([
    ['its own image', 'weaveworks/weaveexec:2.8.1', '', 1],
    ['Red Hat’s name for it', 'docker.io/weaveworks/weaveexec:2.8.1', '', 1],
    ['the image of the unit', 'site/weaveexec:2.8.1', 'DOCKERHUB_USER=docker.io/site', 1],
    ['only the image of another owner', 'site/weaveexec:2.8.1', '', 0],
    ['only the image of another version', 'weaveworks/weaveexec:2.8.1', 'WEAVE_VERSION=2.8', 0],
    ['only the image of another registry', 'example.org/site/weaveexec:2.8.1', 'DOCKERHUB_USER=site', 0],
  ])('include those of weave ps only if Docker pulls nothing: %s', (_, image, env, count) => {
    const given = weavePs(`printf '${short('a')} 02:00:00:00:00:01 10.32.0.9/12\\r\\n'`, image, env);
    expect(read(given).list?.attached.map(({ addresses }) => addresses)).toEqual(
      [['10.32.0.9/12']].slice(0, count),
    );
  });

  it('are counted, but not all listed, if a host has 50,000', () => {
    const rows = (text: string) =>
      `awk 'BEGIN { for (n = 1; n <= 50000; n++) printf "%012d ${text}\\n", n, n }'`;
    const given = weavePs(rows('mac-%d 10.32.0.9/12'), 'weaveworks/weaveexec:2.8.1');
    const { list, stdout } = read({
      ...given,
      docker: `${given.docker}\n'ps --format'*) ${rows('web-%d')} ;;`,
    });
    expect([list?.attached.length, list?.unlisted]).toEqual([1024, 48_976]);
    expect(stdout.length).toBeLessThan(100_000);
  });
});

describe('what keeps containers off the network', () => {
  const router = `${short('e')} weave "/home/weave/weaver" Up 2 hours on=host`;
  const data = `${short('d')} weavedb "data-only" Created on=bridge`;
  const launchedWith = (...args: string[]) =>
    `*'json .State'*) ${prints('{"Status":"running","Running":true,"Pid":7} null', ...args.map((one) => `- ${one}`), 'A=1')}\n;;`;
  const socket = (source: string) => ({
    'proc/7/mountinfo': `9 8 0:5 ${source} /run/docker.sock rw - tmpfs tmpfs rw\n`,
  });

  it.each<[string, Given, readonly string[]]>([
    [
      'nothing on a healthy host',
      { docker: `${launchedWith('--plugin')}\n'network ls'*) echo weave ;;`, files: socket('/docker.sock') },
      [],
    ],
    [
      'a socket that was deleted',
      { docker: launchedWith(), files: socket('/docker.sock//deleted') },
      ['stale-socket'],
    ],
    [
      'a pruned network and data container',
      { docker: launchedWith('--plugin'), running: [router] },
      ['no-network', 'no-data weave'],
    ],
    ['no network is missed without the plugin', { docker: launchedWith('--plugin', '--plugin=false') }, []],
    [
      'no network is missed if Docker fails to list them',
      { docker: `${launchedWith('--plugin')}\n'network ls'*) exit 1 ;;` },
      [],
    ],
    [
      'nothing while weave starts',
      { docker: launchedWith('--plugin'), running: [router.replace('hours', 'seconds')] },
      [],
    ],
  ])('%s', (_, given, faults) => {
    expect(read({ running: [router, data], ...given }).stdout.match(/(?<== docker-fault ).*/g) ?? []).toEqual(
      faults,
    );
  });

  /** A stub that prints `first` at its first call with these arguments, and `later` from then on. */
  const changing = (call: string, first: string[], later: string[]) =>
    `case $* in ${call}) ;; *) echo '{ }'; exit ;; esac\nif [ -e {}/asked ]; then ${prints(...later)}\nelse : >{}/asked; ${prints(...first)}\nfi`;
  const downLink = link('vethwepl9@if3', { up: false });

  it.each([
    ['is no fault if it comes up', [link('vethwepl9@if3')], null],
    ['is no fault if the container ends', [], null],
    ['is a fault if it stays down', [downLink], { name: 'vethwepl9', fault: 'down' }],
  ])('the link of a new container that is down %s', (_, later, brokenLink) => {
    const { list } = read({
      running: [`${short('a')} web "sh" Up 9 seconds on=bridge`],
      files: processFiles(9, `0::/docker/${id('a')}`),
      stubs: { sleep: '', ip: changing("'-o link show'", [BRIDGE, downLink], [BRIDGE, ...later]) },
    });
    expect(list?.attached).toMatchObject([{ name: 'web', addresses: ['10.32.0.1/12'], brokenLink }]);
  });

  it('takes no name for dead that ends with its container during the reading', () => {
    const [job, old] = [`${id('a')} 0 job.weave.local. 10.32.0.2`, `${id('b')} 0 old.weave.local. 10.32.0.3`];
    const { list } = read({ stubs: { curl: changing('*report*', [job, old], [old]) } });
    expect(list?.foreignNames?.map(({ name }) => name)).toEqual(['old.weave.local']);
  });

  it('lists failed starts, and keeps an error that quotes a command on the host', () => {
    const { list, stdout } = read({
      running: [
        router,
        data,
        `${short('a')} a "sh" Exited (128) 1 hour ago on=weave`,
        `${short('b')} b "/w/w sh" Created on=bridge`,
        `${short('c')} c "sh" Exited (0) 1 hour ago on=weave`,
      ],
      docker: `*State.Error*'container ${short('a')} ${short('b')}') ${prints(`${short('a')} always "network weave not found"`, `${short('b')} no "exec: weave --token hunter2"`)}\n;;`,
    });
    expect(list?.unattached?.map(({ name, failure }) => [name, failure])).toEqual([
      ['a', { error: 'network weave not found', shouldRun: true }],
      ['b', { error: null, shouldRun: false }],
      ['c', undefined],
    ]);
    expect(stdout).not.toContain('hunter2');
  });

  it.each([
    ['has a gap if Docker runs out of time', 'exit 124', 'docker-slow'],
    ['has a gap if Docker fails', 'echo dial unix: no such file or directory >&2; exit 1', 'inspect-failed'],
    ['has no gap if a container has vanished', 'echo Error: No such container: a >&2; exit 1', undefined],
    ['has no gap if the second try works', '[ -e {}/tried ] || { : >{}/tried; exit 124; }', undefined],
  ])('%s', (_, answer, reason) => {
    const { facts, stdout } = read({
      running: [router, data, `${short('a')} a "sh" Exited (128) 1 hour ago on=weave`],
      docker: `*State.Error*) ${answer} ;;`,
    });
    expect(facts.containers.known).toBe(true);
    expect(facts.containerDetails).toMatchObject(reason ? { reason } : { known: true });
    expect(stdout).not.toContain('failed-container');
  });

  it.each<[string, Given, string | undefined]>([
    ['host names', { docker: '*Config.Hostname*) exit 124 ;;', options: { names: true } }, 'docker-slow'],
    ['sidecars', { docker: "*'{{.State.Pid}}'*) exit 124 ;;" }, 'docker-slow'],
    ['the listeners for lookups', { files: { 'proc/net/udp': '' } }, 'unreadable'],
    ['nothing', {}, undefined],
  ])('names the gap if it fails to read %s', (_, given, reason) => {
    const { facts } = read({
      running: [router, data, `${short('a')} sidecar "sh" Up 1 hour on=`],
      ...given,
    });
    expect(facts.containers.known).toBe(true);
    expect(facts.containerDetails).toMatchObject(reason ? { reason } : { known: true });
  });

  it.each([
    ['are known without a second listing', [router, data], 'exit 1', 'yes'],
    ['are listed again if the data container was not seen', [router], 'echo weave', 'no'],
  ])("weave's leftovers %s", (_, running, secondListing, hasVolume) => {
    const { stdout } = read({ running, docker: `'ps -a '*) ${secondListing} ;;`, options: { names: true } });
    expect(stdout).toContain(`= left-container yes\n= left-volume ${hasVolume}\n`);
  });

  it('reads the host name of a container, which tells its own DNS name from an added one', () => {
    const { list } = read({
      links: [BRIDGE, ...ROUTER, link('vethwepl9@if3')],
      running: [router, data, `${short('a')} web "/w/w sh" Up 1 hour on=bridge`],
      files: processFiles(9, `0::/docker/${id('a')}`),
      docker: `*Config.Hostname*) echo '${id('a')} shop.weave.local.' ;;`,
      options: { names: true },
    });
    expect(list?.attached).toMatchObject([{ hostName: 'shop.weave.local' }]);
  });

  it('reads the name servers of a container, and where the host listens for lookups', () => {
    const { list } = read({
      links: [
        BRIDGE,
        ...ROUTER,
        link('vethwepl9@if3'),
        '3: docker0    inet 172.17.0.1/16 scope global docker0',
      ],
      running: [router, data, `${short('a')} web "/w/w sh" Up 20 seconds on=bridge`],
      files: {
        ...processFiles(9, `0::/docker/${id('a')}`),
        'proc/net/udp':
          'sl local_address\n1: 010011AC:0035 00000000:0000 07\n2: 00000000:1A7F 00000000:0000 07\n',
      },
      names: ['upstream [192.0.2.8 2001:db8::1]'],
      docker: `*HostConfig.Dns*) echo '${id('a')} 10.0.0.2,172.17.0.1,' ;;`,
    });
    expect(list?.attached).toMatchObject([
      { nameServers: ['10.0.0.2', '172.17.0.1'], isNew: true, hasUnallocatedAddress: true },
    ]);
    expect(list?.dns).toMatchObject({
      listenAddress: '172.17.0.1:53',
      localAddresses: ['172.17.0.1'],
      listeners: ['172.17.0.1'],
      upstream: ['192.0.2.8', '2001:db8::1'],
    });
  });
});

describe("the rules of a newer iptables than the host's", () => {
  const listing = (version: string, ...rules: string[]) =>
    prints(
      `# Generated by iptables-save v${version} on Monday`,
      '*filter',
      ':INPUT ACCEPT [0:0]',
      ':FORWARD ACCEPT [0:0]',
      ':WEAVE-EXPOSE - [0:0]',
      ...rules,
      'COMMIT',
    );
  const drop = (port = '') =>
    `-A INPUT -d 172.17.0.1/32 -i docker0 -p udp ${port && `-m udp --dport ${port} `}-j DROP`;
  const OLD = '1.8.7 (nf_tables)';

  it.each([
    [
      "are listed in weave's container",
      OLD,
      listing('1.8.10', drop('6783')),
      { known: true, drops: false, misprints: true },
    ],
    [
      'still show a real drop',
      OLD,
      listing('1.8.10', drop('53')),
      { known: true, drops: true, misprints: true },
    ],
    ['are not known if that fails', OLD, 'exit 126', { known: false, drops: false }],
    ["don't exist if weave's is old, too", OLD, listing('1.8.3'), { known: true, drops: true }],
    ["don't exist in the legacy tables", '1.8.7 (legacy)', 'exit 1', { known: true, drops: true }],
    ['are listed by the host from 1.8.8 on', '1.8.10 (nf_tables)', 'exit 1', { known: true, drops: true }],
  ])('%s', (_, version, inWeave, expected) => {
    const { path } = read({
      stubs: {
        iptables: `echo 'iptables v${version}'`,
        'iptables-save': listing(version.replace(/ .*/, ''), drop()),
      },
      docker: `'exec weave iptables-nft-save') ${inWeave}\n;;`,
    });
    expect({
      known: path?.firewall?.known,
      drops: path?.droppedLookups !== undefined,
      misprints: path?.misprintsRules,
    }).toEqual(expected);
  });
});
