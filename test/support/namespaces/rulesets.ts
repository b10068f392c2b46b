import { type Random, seededRandom } from '../../../source/demo/world/random.ts';
import { quote } from '../../../source/remote/quote.ts';
import type { Programs } from './hosts.ts';

type Hook = 'prerouting' | 'input' | 'forward' | 'output' | 'postrouting';
type Tool = 'iptables-nft' | 'iptables-legacy' | 'nft';

/** A drawn rule. `id` begins its comment, and `text` is in the language of its tool. */
type Rule = {
  readonly id: string;
  readonly chain: string;
  readonly text: string;
  readonly verdict: 'accept' | 'drop' | null;
};

/** A base chain, with the chains that only it leads to. `rules` are those of all of them. */
export type Filter = {
  readonly tool: Tool;
  readonly family: 'ip' | 'inet' | 'bridge';
  readonly table: string;
  readonly hook: Hook;
  readonly chain: string;
  readonly priority: number;
  readonly policy: 'accept' | 'drop';
  readonly userChains: readonly string[];
  readonly rules: readonly Rule[];
  /** Where the rules of Docker and weave are, if they belong into this chain. A reload of the firewall loses them. */
  readonly usualRules: 'first' | 'last' | 'lost';
};

/** The programs and the firewall of one host. */
export type Firewall = Programs & {
  readonly filters: readonly Filter[];
  /** Whether firewalld runs with its backend iptables, as on RHEL 7. */
  readonly hasFirewalld: boolean;
  /** The iptables to which weave writes its rules. */
  readonly weaveIptables: Programs['iptables'];
  /** Whether weave has its rules for encryption. */
  readonly isEncrypted: boolean;
};

type Place = Pick<Filter, 'tool' | 'family' | 'table' | 'hook'>;
/** The same words for iptables and for nft. */
type Words = readonly [iptables: string, nft: string];

const pick = <T>(random: Random, items: readonly T[]): T => items[random.below(items.length)] as T;

/** Each holds for all of a container's /24 or for none of it, because the console tests from another address of that /24. */
const NETWORKS = [
  '10.0.0.0/8',
  '10.32.0.0/12',
  '10.32.0.0/24',
  '10.40.0.0/13',
  '172.16.0.0/12',
  '172.17.0.0/24',
  '192.168.0.0/16',
  '169.254.0.0/16',
];
const RANGES = [
  '10.32.0.0-10.47.255.255',
  '10.33.0.0-10.40.0.255',
  '10.1.0.0-10.31.255.255',
  '172.17.0.0-172.17.3.255',
];
/** Each has all of the ports that clients choose, or none. */
const PORTS = [
  '22',
  '53',
  '80',
  '1:1023',
  '50:60',
  '70:90',
  '8000:9000',
  '1024:65535',
  '22,80,443',
  '53,6783:6784',
];
const STATES = ['NEW', 'NEW', 'RELATED,ESTABLISHED', 'ESTABLISHED', 'INVALID', 'NEW,UNTRACKED'];
const REJECTIONS: readonly Words[] = [
  ['REJECT', 'reject'],
  ['REJECT --reject-with icmp-host-prohibited', 'reject with icmp type host-prohibited'],
  ['REJECT --reject-with icmp-admin-prohibited', 'reject with icmp type admin-prohibited'],
  ['REJECT --reject-with icmp-net-unreachable', 'reject with icmp type net-unreachable'],
];

/** What follows the id in a comment. nft takes no quotes in one. */
const REMARKS: readonly Words[] = [
  ['', ''],
  ['', ''],
  [' deny the rest\n', ' deny the rest\n'],
  ['\n*nat\n-A INPUT -j ACCEPT', '\ntable ip other'],
  [' "-i eth0" isn\'t -j ACCEPT', " isn't accept; # handle 1"],
];
/** How the names of chains begin. */
const CHAIN_NAMES: readonly Words[] = [
  ['site-', 'site-'],
  ['site:', 'site.'],
  ['$site;', 'site/'],
  ["site's@", '_site'],
];

const linkSides = (hook: Hook) => {
  if (hook === 'forward') return ['i', 'o'];
  return /input|pre/.test(hook) ? ['i'] : ['o'];
};

/** Draws at most one condition of each kind. */
const drawConditions = (random: Random, { family, hook }: Place): readonly Words[] => {
  const negation = (): Words => (random.next() < 0.2 ? ['! ', '!= '] : ['', '']);
  const link = (): Words => {
    const [[not, unequal], side] = [negation(), pick(random, linkSides(hook))];
    const name = pick(random, family === 'bridge' ? ['veth+', 'eth0'] : ['weave', 'docker0', 'eth0', 'wea+']);
    return [`${not}-${side} ${name}`, `${side}ifname ${unequal}"${name.replace('+', '*')}"`];
  };
  const address = (): Words => {
    const [[not, unequal], side] = [negation(), pick(random, ['src', 'dst'])];
    const value = pick(random, [...NETWORKS, ...RANGES]);
    const option = value.includes('-') ? `-m iprange ${not}--${side}-range` : `${not}-${side[0]}`;
    return [`${option} ${value}`, `ip ${side[0]}addr ${unequal}${value}`];
  };
  const service = (): Words => {
    const [[not, unequal], protocol] = [negation(), pick(random, ['tcp', 'tcp', 'udp', 'udp', 'icmp'])];
    if (protocol === 'icmp' || random.next() < 0.3)
      return [`${not}-p ${protocol}`, `ip protocol ${unequal}${protocol}`];
    const [side, ports] = [pick(random, ['d', 'd', 's']), pick(random, PORTS)];
    const option = ports.includes(',') ? `-m multiport ${not}--${side}ports` : `${not}--${side}port`;
    return [
      `-p ${protocol} ${option} ${ports}`,
      `${protocol} ${side}port ${unequal}{ ${ports.replace(':', '-')} }`,
    ];
  };
  const state = (): Words => {
    const [[not, unequal], states] = [negation(), pick(random, STATES)];
    return [`-m conntrack ${not}--ctstate ${states}`, `ct state ${unequal}{ ${states.toLowerCase()} }`];
  };
  const mark = (): Words => {
    const [[not, unequal], value] = [negation(), 1 + random.below(2)];
    return [`-m mark ${not}--mark ${value}`, `meta mark ${unequal}${value}`];
  };
  // Many kernels track no connections for the family bridge.
  const kinds = [link, address, service, ...(family === 'bridge' ? [] : [state]), mark];
  const count = pick(random, [0, 1, 1, 1, 1, 2, 2, 2, 3]);
  const chosen = random.shuffle([...kinds, address, service]).slice(0, count);
  return kinds.filter((kind) => chosen.includes(kind)).map((kind) => kind());
};

const drawFilter = (random: Random, place: Place, nextId: () => string): Filter => {
  const { tool, family, table, hook } = place;
  const chain = tool === 'nft' ? `on_${hook}` : hook.toUpperCase();
  const [rules, userChains]: [Rule[], string[]] = [[], []];
  const add = (to: string, conditions: readonly Words[], action: Words, verdict: Rule['verdict'] = null) => {
    const id = nextId();
    const remark = pick(random, REMARKS);
    const text =
      tool === 'nft'
        ? [...conditions.map(([, words]) => words), 'counter', action[1], `comment "${id}${remark[1]}"`]
        : [...conditions.map(([words]) => words), `-m comment --comment ${quote(id + remark[0])}`, action[0]];
    rules.push({ id, chain: to, text: text.join(' '), verdict });
  };
  const accept: Words = ['-j ACCEPT', 'accept'];
  const canReject = family !== 'bridge' && !/routing/.test(hook) && (tool === 'nft' || table === 'filter');
  const canMark = hook === 'prerouting' && table !== 'raw';

  const drawChain = (name: string, depth: number): void => {
    for (let left = 1 + random.below(3); left > 0; left -= 1) {
      const conditions = drawConditions(random, place);
      const kind = pick(random, [
        'accept',
        'accept',
        'drop',
        'drop',
        'reject',
        'jump',
        'jump',
        'goto',
        'return',
        'count',
      ]);
      if (canMark && random.next() < 0.4) {
        const value = 1 + random.below(2);
        add(name, conditions, [`-j MARK --set-mark ${value}`, `meta mark set ${value}`]);
      } else if (kind === 'accept') add(name, conditions, accept, 'accept');
      else if (kind === 'return') add(name, conditions, ['-j RETURN', 'return']);
      else if (kind === 'reject' && canReject) {
        const isTcp = conditions.some(([words]) => words.startsWith('-p tcp'));
        const [target, words] = isTcp
          ? ['REJECT --reject-with tcp-reset', 'reject with tcp reset']
          : pick(random, REJECTIONS);
        add(name, conditions, [`-j ${target}`, words], 'drop');
      } else if (kind === 'drop' || kind === 'reject') add(name, conditions, ['-j DROP', 'drop'], 'drop');
      else if (kind === 'count' || depth === 2) add(name, conditions, ['', '']);
      else {
        const target = pick(random, CHAIN_NAMES)[tool === 'nft' ? 1 : 0] + nextId();
        userChains.push(target);
        add(name, conditions, [`-${kind[0]} ${quote(target)}`, `${kind} ${target}`]);
        drawChain(target, depth + 1);
      }
    }
  };

  // Every site lets a host talk to itself, and the console asks weave that way.
  const [side] = linkSides(hook);
  if (hook !== 'forward' && family !== 'bridge')
    add(chain, [[`-${side} lo`, `${side}ifname "lo"`]], accept, 'accept');
  if (family !== 'bridge' && table !== 'raw' && random.next() < 0.3)
    add(
      chain,
      [['-m conntrack --ctstate RELATED,ESTABLISHED', 'ct state related,established']],
      accept,
      'accept',
    );
  drawChain(chain, 0);
  const [policy, usualRules] = [
    random.next() < 0.2 ? 'drop' : 'accept',
    pick(random, ['first', 'last', 'last', 'lost'] as const),
  ] as const;
  return {
    ...place,
    chain,
    priority: pick(random, [-150, -10, 0, 10]),
    policy,
    userChains,
    rules,
    usualRules,
  };
};

const HOOKS: readonly Hook[] = [
  'prerouting',
  'input',
  'input',
  'forward',
  'forward',
  'forward',
  'output',
  'postrouting',
];

const drawPlace = (random: Random, { iptables, hasNft }: Programs): Place => {
  const hook = pick(random, HOOKS);
  if (hasNft && random.next() < 0.55)
    return { tool: 'nft', family: pick(random, ['ip', 'inet', 'inet', 'bridge']), table: 'site', hook };
  const tool = `iptables-${pick(random, [iptables, 'nft', 'legacy'] as const)}` as const;
  const tables = { prerouting: ['mangle', 'mangle', 'raw'], postrouting: ['mangle'] }[hook as string];
  return {
    tool,
    family: 'ip',
    table: pick(random, tables ?? ['filter', 'filter', 'filter', 'mangle']),
    hook,
  };
};

/** Draws the firewalls of two hosts. One of them mostly has only the rules of Docker and weave. */
export const drawFirewalls = (seed: number): readonly [Firewall, Firewall] => {
  const random = seededRandom(seed);
  let ids = 0;
  const nextId = () => `r${++ids}`;
  const isEncrypted = random.next() < 0.4;
  const draw = (count: number): Firewall => {
    const programs: Programs = {
      iptables: pick(random, ['nft', 'nft', 'legacy']),
      awk: pick(random, ['busybox', 'system']),
      hasNft: random.next() < 0.65,
      busybox: pick(random, [undefined, process.env.WEAVE_CONSOLE_OLD_BUSYBOX]),
    };
    const places = Array.from({ length: count }, () => drawPlace(random, programs));
    const different = new Map(places.map((place) => [JSON.stringify(place), place]));
    return {
      ...programs,
      isEncrypted,
      hasFirewalld: count > 0 && random.next() < 0.2,
      weaveIptables: random.next() < 0.3 ? pick(random, ['nft', 'legacy']) : programs.iptables,
      filters: [...different.values()].map((place) => drawFilter(random, place, nextId)),
    };
  };
  const [much, little] = [draw(2 + random.below(3)), draw(pick(random, [0, 0, 1]))];
  return random.next() < 0.5 ? [much, little] : [little, much];
};

const DOCKER_RULES = [
  'FORWARD -j DOCKER-USER',
  'FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT',
  'FORWARD -i docker0 ! -o docker0 -j ACCEPT',
];
const WEAVE_RULES = [
  'INPUT -d 172.17.0.1/32 -i docker0 -p tcp --dport 6783 -j DROP',
  'INPUT -d 172.17.0.1/32 -i docker0 -p udp --dport 6783 -j DROP',
  'INPUT -d 172.17.0.1/32 -i docker0 -p udp --dport 6784 -j DROP',
  'INPUT -i docker0 -p udp --dport 53 -j ACCEPT',
  'INPUT -i docker0 -p tcp --dport 53 -j ACCEPT',
  'FORWARD -i docker0 -o weave -j DROP',
  'FORWARD -i weave -o weave -j ACCEPT',
  'FORWARD -o weave -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT',
  'FORWARD -i weave ! -o weave -j ACCEPT',
];

const MARK = '0x20000/0x20000';
/** What weave appends for an encrypted link of fast datapath. */
const ENCRYPTION = [
  '-N WEAVE-IPSEC-IN',
  '-A INPUT -j WEAVE-IPSEC-IN',
  `-A WEAVE-IPSEC-IN -s 10.0.0.0/30 -p udp --dport 6784 -m mark ! --mark ${MARK} -j DROP`,
  `-A OUTPUT ! -p esp -m policy --dir out --pol none -m mark --mark ${MARK} -j DROP`,
];

/** Returns the comment of the rule by which firewalld rejects the rest in a chain. */
export const firewalldId = (chain: string): string => `firewalld-${chain}`;

/** The chains of firewalld, with a zone that has only SSH. */
const FIREWALLD = [
  ['INPUT', 'IN_public'],
  ['FORWARD', 'FWDI_public'],
].flatMap(([chain, zone = '']) => [
  `-N ${chain}_direct`,
  `-N ${zone}`,
  `-A ${chain} -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT`,
  `-A ${chain} -i lo -j ACCEPT`,
  `-A ${chain} -j ${chain}_direct`,
  `-A ${chain} -j ${zone}`,
  `-A ${zone} -p tcp --dport 22 -j ACCEPT`,
  `-A ${zone} -m comment --comment ${firewalldId(zone)} -j REJECT --reject-with icmp-host-prohibited`,
]);

/** Returns the arguments for each call of one kind of iptables. iptables-restore would take no line break in a comment. */
const iptablesCalls = (firewall: Firewall, kind: Programs['iptables']): readonly string[] => {
  const filters = firewall.filters.filter(({ tool }) => tool === `iptables-${kind}`);
  const isDockers = kind === firewall.iptables;
  const isWeaves = kind === firewall.weaveIptables;
  const hasFirewalld = isDockers && firewall.hasFirewalld;
  const placeOf = (rule: string) =>
    filters.find(({ table, chain }) => table === 'filter' && rule.startsWith(chain))?.usualRules ??
    (hasFirewalld ? 'lost' : 'first');
  const usual = (when: Filter['usualRules']) =>
    [...(isDockers ? DOCKER_RULES : []), ...(isWeaves ? WEAVE_RULES : [])]
      .filter((rule) => placeOf(rule) === when)
      .map((rule) => `-A ${rule}`);
  const drawn = ({ table, chain, policy, userChains, rules, usualRules }: Filter) => {
    // Docker leaves a chain to the site, which comes before weave's rules.
    const isForDocker = isDockers && table === 'filter' && usualRules === 'first';
    const chainOf = (rule: Rule) => (isForDocker && rule.chain === 'FORWARD' ? 'DOCKER-USER' : rule.chain);
    return [
      `-P ${chain} ${policy.toUpperCase()}`,
      ...userChains.map((name) => `-N ${quote(name)}`),
      ...rules.map((rule) => `-A ${quote(chainOf(rule))} ${rule.text}`),
    ].map((call) => `-t ${table} ${call}`);
  };
  return [
    ...(isDockers ? ['-P FORWARD DROP', '-N DOCKER-USER'] : []),
    ...usual('first'),
    ...filters.flatMap(drawn),
    ...(hasFirewalld ? FIREWALLD : []),
    ...usual('last'),
    ...(isWeaves && firewall.isEncrypted ? ENCRYPTION : []),
  ];
};

/** Returns the comment of the rule that counts all packets of a base chain of nftables, whose policy has no counter. */
export const entryId = ({ family, hook }: Filter): string => `${family}-${hook}`;

const nftChains = (filter: Filter): readonly string[] => {
  const { family, table, chain, hook, priority, policy, userChains, rules } = filter;
  const at = `${family} ${table}`;
  return [
    `add table ${at}`,
    `add chain ${at} ${chain} { type filter hook ${hook} priority ${priority}; policy ${policy}; }`,
    ...userChains.map((name) => `add chain ${at} ${name}`),
    `add rule ${at} ${chain} counter comment "${entryId(filter)}"`,
    ...rules.map((rule) => `add rule ${at} ${rule.chain} ${rule.text}`),
  ];
};

/** Returns the shell script that puts a firewall on a host, in place of any rules that it has. */
export const firewallScript = (firewall: Firewall): string =>
  [
    'set -e',
    "/run/real/nft -f - <<'END'",
    'flush ruleset',
    ...firewall.filters.filter(({ tool }) => tool === 'nft').flatMap(nftChains),
    'END',
    'for table in $(cat /proc/net/ip_tables_names); do iptables-legacy -t $table -F; iptables-legacy -t $table -X; done',
    ...(['nft', 'legacy'] as const).flatMap((kind) =>
      iptablesCalls(firewall, kind).map((call) => `iptables-${kind} ${call}`),
    ),
    '',
  ].join('\n');
