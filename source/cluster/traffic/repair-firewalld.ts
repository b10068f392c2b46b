import type { Drop } from './drop.ts';
import type { Exception } from './exceptions.ts';
import { forEachPeer, iptablesInsertions, iptablesRule, type Repair, words } from './rule-syntax.ts';

// Writes the firewall-cmd commands that let dropped packets pass. A `Drop` is the rule in the way, and an `Exception`
// describes packets to accept. A `Repair` has the commands, and in `lasting` the note that is shown with them.

const PERMANENT = 'firewall-cmd --permanent';
const NOW_AND_PERMANENT = ['firewall-cmd', PERMANENT];
const PERMANENCE_NOTE = 'With --permanent, that lasts over a reload and a reboot.';

/**
 * The zones that firewalld always has, and that open no port of the host.
 * A new one would need a reload, which loses settings.
 */
const CLOSED_ZONES = ['block', 'drop'];
/** The policy for packets that pass through the host, to which the rules of zones don't apply. */
const POLICY = 'weave-allowed';

/** The chains that firewalld makes in iptables for a zone, such as `IN_public` or `FWDI_public`. */
const ZONE_CHAIN = /^(?:IN|FWD[IO]?)_/;
const DEFAULT_DOCKER_SUBNET = '172.17.0.0/16';

const nowAndPermanent = (options: string): readonly string[] =>
  NOW_AND_PERMANENT.map((program) => `${program} ${options}`);

/**
 * Whether a rule is known to come after firewalld's direct rules: it is in a zone, or rejects what no zone has
 * accepted.
 */
const isAfterDirectRules = ({ chain, rule, hook }: Drop): boolean =>
  ZONE_CHAIN.test(chain) || rule === `-A ${hook.toUpperCase()} -j REJECT --reject-with icmp-host-prohibited`;

/**
 * Returns the repair for a host whose firewalld keeps its rules in iptables. A reload removes rules that firewalld does
 * not know, so they are added through it, as "direct" rules in the syntax of iptables.
 */
export const repairByDirectRules = (drop: Drop, exceptions: readonly Exception[]): Repair => {
  const builtInChain = drop.hook.toUpperCase();
  if (drop.table === 'filter' && isAfterDirectRules(drop)) {
    const rules = exceptions.map(
      (exception) => `--direct --add-rule ipv4 filter ${builtInChain} 0 ${iptablesRule(drop, exception)}`,
    );
    return { commands: rules.flatMap(nowAndPermanent), lasting: PERMANENCE_NOTE };
  }
  // An ordinary direct rule may come too late here. A passthrough can insert one at the top of a chain.
  const isDockerChain = drop.entry === 'DOCKER-USER';
  const insertions = iptablesInsertions(drop, exceptions, isDockerChain ? drop.entry : builtInChain);
  const commands = insertions.flatMap((insertion) =>
    nowAndPermanent(`--direct --add-passthrough ipv4 ${insertion}`),
  );
  // At boot, firewalld starts before Docker has made its chain.
  if (isDockerChain) commands.unshift(`${PERMANENT} --direct --add-chain ipv4 filter DOCKER-USER`);
  return { commands, lasting: PERMANENCE_NOTE };
};

/** Returns the shell line that adds an exception as a "rich rule" of firewalld. */
const addRichRule = (command: string, exception: Exception): string =>
  forEachPeer(exception, (source, target) => {
    const { protocol, ports } = exception;
    const rule = words(
      // The lower the priority, the earlier a rule applies.
      'rule priority=-32000 family=ipv4',
      source && `source address=${source}`,
      target && `destination address=${target}`,
      ports && `port port=${ports.join('-')} protocol=${protocol}`,
      protocol === 'icmp' && 'icmp-type name=echo-request',
      protocol === 'esp' && 'protocol value=esp',
      'accept',
    );
    return `${command} --add-rich-rule="${rule}"`;
  });

/** Returns the repair that adds the exceptions to the zone which has dropped the packets. */
const repairInZone = ({ chain, zones = [], resolver }: Drop, exceptions: readonly Exception[]): Repair => {
  // The chains of the zone `public` are `filter_IN_public`, `filter_IN_public_deny` and so on.
  const zone = zones.findLast((name) => `${chain}_`.startsWith(`filter_IN_${name}_`));
  const commands = exceptions.flatMap((exception) => {
    // A rich rule can't name an interface, so the DNS lookups of containers are matched by their subnet.
    const sources = exception.sources ?? [resolver?.network ?? DEFAULT_DOCKER_SUBNET];
    return NOW_AND_PERMANENT.map((program) =>
      addRichRule(words(program, zone && `--zone=${zone}`), { ...exception, sources }),
    );
  });
  return { commands, lasting: PERMANENCE_NOTE };
};

const RELOAD = 'firewall-cmd --reload';

/** Returns the reload for a host on which weave, in the container `router`, has rules for IPsec. It puts them back. */
const reloadKeepingIpsec = (router: string): string => {
  const saved = `docker exec ${router} iptables-save | grep -E '^[*]|^COMMIT|WEAVE-IPSEC|--pol none .*0x20000'`;
  const isKept = `docker exec ${router} iptables -w -t mangle -C OUTPUT -j WEAVE-IPSEC-OUT 2>/dev/null`;
  const restore = `echo "$rules" | docker exec -i ${router} iptables-restore -w --noflush`;
  return `rules=$(${saved}) && { ${RELOAD}; ${isKept} || ${restore}; }`;
};

/** Returns the repair that adds the exceptions to a firewalld policy of our own, between all zones. */
const repairByPolicy = (exceptions: readonly Exception[], ipsecRouter: string | undefined): Repair => {
  const inPolicy = `${PERMANENT} --policy=${POLICY}`;
  return {
    commands: [
      `${PERMANENT} --get-policies | grep -qw ${POLICY} || ${PERMANENT} --new-policy=${POLICY}`,
      `${inPolicy} --add-ingress-zone=ANY`,
      `${inPolicy} --add-egress-zone=ANY`,
      ...exceptions.filter(({ isReply }) => !isReply).map((exception) => addRichRule(inPolicy, exception)),
      ipsecRouter ? reloadKeepingIpsec(ipsecRouter) : RELOAD,
    ],
    lasting:
      'Careful: the reload loses all settings that are not permanent. ' +
      'The policy needs firewalld 0.9, and lasts over a reboot.',
  };
};

/** Returns the repair that moves weave's bridge into an unused closed zone, and allows forwarding within that zone. */
const repairByClosedZone = (zone: string): Repair => ({
  commands: [`--zone=${zone} --change-interface=weave`, `--zone=${zone} --add-forward`].flatMap(
    nowAndPermanent,
  ),
  lasting:
    `${PERMANENCE_NOTE} That zone has no other use there, and opens no port of the host. ` +
    'If containers use services at an address of weave expose, add these to the zone first.',
});

/**
 * Returns the repair for a rule in firewalld's own table of nftables.
 * `range` has the addresses of all containers. `ipsecRouter` is weave's container, if weave has rules for IPsec there.
 */
export const repairFirewalld = (
  drop: Drop,
  exceptions: readonly Exception[],
  range: string | undefined,
  ipsecRouter?: string,
): Repair => {
  if (drop.hook === 'input') return repairInZone(drop, exceptions);
  if (drop.hook === 'forward') {
    // The rich rules of a policy match addresses. Exceptions that name only interfaces need a zone, or else `range`.
    if (exceptions.some(({ sources }) => sources)) return repairByPolicy(exceptions, ipsecRouter);
    // Only the exception for all traffic between containers names no protocol.
    const isBetweenContainers = exceptions.every(({ protocol }) => !protocol);
    const unusedZone = CLOSED_ZONES.find((name) => !drop.zones?.includes(name));
    if (isBetweenContainers && unusedZone) return repairByClosedZone(unusedZone);
    if (isBetweenContainers && range)
      return repairByPolicy(
        exceptions.map((exception) => ({ ...exception, sources: [range], targets: [range] })),
        ipsecRouter,
      );
  }
  return {
    commands: [],
    lasting:
      'Allow these packets in the policy of firewalld that has this rule. ' +
      'To list them: firewall-cmd --list-all-policies',
  };
};
