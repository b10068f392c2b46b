import { describe, expect, it, onTestFinished } from 'vitest';
import { knownValue } from '../../../source/host/facts/known.ts';
import { readHostFacts } from '../../../source/host/read-host-facts.ts';
import { type ProbeOptions, readHostCommand } from '../../../source/remote/read-host.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';
import { stubHost } from '../../support/shell/stub-host.ts';

const prints = (...lines: readonly string[]) => `cat <<'E'\n${lines.join('\n')}\nE`;

/** What weave 2.9.0 has written on 10.79.0.11 for its link to 10.79.0.12. */
const RULES = `*mangle
:WEAVE-CANARY - [0:0]
-A INPUT -j WEAVE-IPSEC-IN
-A OUTPUT -j WEAVE-IPSEC-OUT
-A WEAVE-IPSEC-IN -s 10.79.0.12/32 -d 10.79.0.11/32 -p esp -m esp --espspi 2926210426 -j WEAVE-IPSEC-IN-MARK
-A WEAVE-IPSEC-IN-MARK -j MARK --set-xmark 0x20000/0x20000
-A WEAVE-IPSEC-OUT -s 10.79.0.11/32 -d 10.79.0.12/32 -p udp -m udp --dport 6784 -j WEAVE-IPSEC-OUT-MARK
-A WEAVE-IPSEC-OUT-MARK -j MARK --set-xmark 0x20000/0x20000
COMMIT
*filter
:FORWARD ACCEPT [0:0]
-A INPUT -j WEAVE-IPSEC-IN
-A OUTPUT ! -p esp -m policy --dir out --pol none -m mark --mark 0x20000/0x20000 -j DROP
-A WEAVE-IPSEC-IN -s 10.79.0.12/32 -d 10.79.0.11/32 -p udp -m udp --dport 6784 -m mark ! --mark 0x20000/0x20000 -j DROP
COMMIT`;
const without = (pattern: RegExp) => RULES.replace(new RegExp(`^.*(?:${pattern.source}).*\n`, 'gm'), '');
const aboveJump = (rule: string) => RULES.replace('-A OUTPUT -j', `-A OUTPUT ${rule}\n$&`);
const FLUSHED = without(/IPSEC|0x20000/);
const NO_WEAVE = '*filter\n:FORWARD ACCEPT [0:0]\nCOMMIT';
const LEGACY_TABLES = { 'proc/net/ip_tables_names': 'mangle\n' };

const link = (info: string) => `-> 10.79.0.12:6783       ${info} 5a:ad:67:9d:75:62(h2) mtu=1376`;
const FASTDP = link('established encrypted   fastdp');
const SLEEVE = link('established encrypted   sleeve');

type Given = {
  rules?: string;
  connection?: string;
  /** Weave's list at the second request. */
  later?: string;
  container?: readonly string[];
  /** The script of iptables-save in weave's container. */
  inWeave?: string;
  stubs?: Record<string, string>;
  files?: Record<string, string>;
  options?: ProbeOptions;
};

function read({
  rules = RULES,
  connection = FASTDP,
  later = connection,
  inWeave = 'exit 1',
  ...given
}: Given) {
  const state = [
    '{"Status":"running","Running":true} null',
    ...(given.container ?? ['WEAVE_PASSWORD=secret']),
  ];
  const host = stubHost({
    id: 'echo 0',
    nft: '',
    sleep: '',
    ip: '',
    systemctl: `[ "$*" != 'show -p UnitPath' ] || echo UnitPath={}/etc/systemd/system`,
    curl: `case $* in */status/connections) if [ -e {}/asked ]; then echo '${later}'; else : >{}/asked; echo '${connection}'; fi ;; esac`,
    iptables: 'echo "iptables v1.8.9 (nf_tables)"',
    'iptables-save': prints(rules),
    docker: `case $* in *'json .State'*) ${prints(...state)}\n;; 'exec weave iptables-save') ${inWeave}\n;; esac`,
    ...given.stubs,
  });
  onTestFinished(host.remove);
  for (const [name, text] of Object.entries(given.files ?? {})) host.write(name, text, 0o644);
  const peer = inventoryPeer({ environmentFile: `${host.folder}/env`, weave: `${host.folder}/weave` });
  const answer = readHostFacts(host.run(readHostCommand(peer, 's', given.options)).stdout);
  if (answer.kind !== 'facts') throw new Error(answer.why);
  return answer.facts;
}

describe('the rules of an encrypted link', () => {
  it.each<[string, Given, string | undefined]>([
    ['as weave wrote them', {}, 'whole'],
    ['after a flush', { rules: FLUSHED }, 'unmarked'],
    ['after a flush, on sleeve', { rules: FLUSHED, connection: SLEEVE }, 'unmarked'],
    ['without the jump', { rules: without(/OUTPUT -j WEAVE/) }, 'unmarked'],
    ['without the mark', { rules: without(/OUT-MARK -j MARK/) }, 'unmarked'],
    ['with only those of another peer', { rules: RULES.replaceAll('.12/', '.120/') }, 'unmarked'],
    [
      'without the table mangle',
      { rules: RULES.replace(/^.*?COMMIT\n/s, '').replace(':FOR', ':WEAVE - [0:0]\n$&') },
      'unmarked',
    ],
    ['without the table filter', { rules: RULES.replace(/\*filter.*/s, NO_WEAVE) }, 'unguarded'],
    ['without the mark for what comes in', { rules: without(/-p esp -m esp/) }, 'unrecognized'],
    ['below a rule that accepts all UDP', { rules: aboveJump('-p udp -j ACCEPT') }, 'bypassed'],
    ['below a rule that accepts the peer', { rules: aboveJump('-d 10.79.0.0/24 -j RETURN') }, 'bypassed'],
    ['below a rule for other packets', { rules: aboveJump('-p udp -m udp --dport 53 -j ACCEPT') }, 'whole'],
    ['that the kernel has refused', { rules: without(/10\.79/), connection: SLEEVE }, 'unset'],
    [
      'in the other kind of iptables',
      { rules: NO_WEAVE, files: LEGACY_TABLES, stubs: { 'iptables-legacy-save': prints(RULES) } },
      'whole',
    ],
    [
      "in a kind that only weave's container can list",
      {
        rules: FLUSHED,
        files: LEGACY_TABLES,
        stubs: { 'iptables-legacy-save': 'exit 127' },
        inWeave: prints(RULES),
      },
      'whole',
    ],
    ['gone from there, too', { rules: NO_WEAVE, inWeave: prints(NO_WEAVE) }, 'unmarked'],
    ['that is coming up', { rules: FLUSHED, connection: link('pending     encrypted   fastdp') }, undefined],
    ['that ends during the reading', { rules: FLUSHED, later: '' }, undefined],
    [
      'in a trusted subnet',
      { rules: FLUSHED, connection: link('established unencrypted fastdp') },
      undefined,
    ],
  ])('%s', (_, given, state) => {
    const links = new Map(state ? [['10.79.0.12', state]] : []);
    expect(read(given).ipsec).toEqual({ known: true, value: links });
  });

  it.each([
    ['without a password', ['WEAVE_PASSWORD=']],
    ['without fast datapath', ['- --no-fastdp', 'WEAVE_PASSWORD=secret']],
  ])('are not looked for %s', (_, container) => {
    expect(read({ container }).ipsec).toEqual({ known: true, value: null });
  });

  it('are unknown if nothing can list them', () => {
    expect(read({ rules: NO_WEAVE }).ipsec).toMatchObject({ known: false, reason: 'failed' });
  });
});

describe('the modules for IPsec', () => {
  const loads = 'for name; do :; done; echo "insmod /lib/$name.ko"';
  it.each<[string, string, readonly string[]]>([
    ['can be loaded', loads, []],
    ['are built in', '', []],
    ['are turned off', `case $* in *esp4) echo 'install /bin/false ' ;; *) ${loads} ;; esac`, ['esp4']],
    ['are blacklisted', `case $* in *'-b xfrm_user') ;; *) ${loads} ;; esac`, ['xfrm_user']],
  ])('%s', (_, modprobe, missing) => {
    const facts = read({ stubs: { modprobe }, options: { starts: true } });
    expect(knownValue(facts.missingIpsecModules)).toEqual(missing);
  });

  it('are read by polling only where a link has got no rules', () => {
    const stubs = { modprobe: "echo 'install /bin/false '" };
    expect(read({ stubs }).missingIpsecModules.known).toBe(false);
    const refused = read({ stubs, rules: without(/10\.79/), connection: SLEEVE });
    expect(knownValue(refused.missingIpsecModules)).toContain('esp4');
  });
});
