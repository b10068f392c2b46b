import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { runCli } from '../../support/program/cli.ts';
import { keys, row } from '../../support/program/journey.ts';
import { openScreen, type Screen } from '../../support/program/pty.ts';
import { byPeer, found, readStatus } from '../../support/program/status.ts';
import { needs } from '../../support/runner/requirements.ts';
import { closedPort } from '../../support/ssh/http-server.ts';
import { makeKey } from '../../support/ssh/keys.ts';
import { type RecordedPeer, recordedCluster, writeConfig } from '../../support/ssh/recorded-cluster.ts';
import { startSsh2Server } from '../../support/ssh/ssh2-server.ts';
import { type RealSshd, startSshd } from '../../support/ssh/sshd.ts';

const healthy = '03-primed-5of5/b-with-ips';
const parted = '04-partition/p2-b-70s';

/** The hosts are the machine that runs the test, which may have no systemd. */
const alarms = (document: Parameters<typeof found>[0]) =>
  found(document).filter((line) => !line.startsWith('info unsupported-setup'));

/** That machine may also have Docker's client without its daemon, which is a failed reading. */
const codeWithoutFindings = ({ notChecked = [] }: Parameters<typeof found>[0]) =>
  notChecked.some(({ subject, cause }) => subject === 'docker' && cause === 'failed') ? 8 : 0;

describe('recorded peers behind real sshds', needs('sshd'), () => {
  let first: RealSshd;
  /** Before the fifth peer alone. */
  let second: RealSshd;
  let peers: RecordedPeer[];
  let closed: number;
  beforeAll(async () => {
    [first, second, closed] = await Promise.all([startSshd(), startSshd(), closedPort()]);
  });
  afterAll(async () => {
    await first.stop();
    await second.stop();
  });
  beforeEach(async () => {
    peers = await recordedCluster(healthy);
  });
  afterEach(async () => {
    for (const peer of peers) await peer.close();
  });

  const sshdOf = (peer: RecordedPeer) => (peer === peers[4] ? second : first);
  const config = (given: { identity?: string; interval?: number } = {}) =>
    writeConfig(first.folder, peers, closed, { sshdOf, ...given });
  const status = async (file: string) => {
    const { code, stdout, stderr } = await runCli(['status', '--once', '--json', '--config', file]);
    expect(stderr).toBe('');
    return { code, document: readStatus(stdout) };
  };

  describe('status', () => {
    it('reads a healthy cluster, and does not alarm for what these hosts lack', async () => {
      const { code, document } = await status(config());
      expect(alarms(document)).toEqual([]);
      expect(code).toBe(codeWithoutFindings(document));
      expect(document.quorum.ipam.phase).toBe('ready');
      expect(document.quorum.mesh).toMatchObject({ configured: 5, connected: 5, majority: 3 });
      expect(byPeer(document, ({ nickname, state, via }) => `${nickname} ${state} ${via}`)).toEqual({
        11: 'h1 ready status-port',
        12: 'h2 ready status-port',
        13: 'h3 ready status-port',
        14: 'h4 ready status-port',
        15: 'h5 ready status-port',
      });
    });

    it.each([
      ['01-launched-idle', 3, ['warning not-primed: 11 12 13 14 15']],
      [parted, 3, ['critical owner-unreachable: 14']],
    ])('reads %s', async (trace, expected, findings) => {
      for (const peer of peers) peer.serve(trace);
      const { code, document } = await status(config());
      expect({ code, findings: alarms(document) }).toEqual({ code: expected, findings });
    });

    it('calls a peer hung whose port accepts and never answers, and one stopped whose port refuses', async () => {
      peers[3]?.hang();
      await peers[4]?.close();
      const { code, document } = await status(config());
      expect(code).toBe(3);
      expect(
        byPeer(document, ({ state, trouble }) => `${state} ${trouble?.kind} ${trouble?.layer}`),
      ).toMatchObject({
        11: 'ready undefined undefined',
        14: 'hung timeout weave',
        15: 'stopped refused weave',
      });
      expect(alarms(document)).toContain('critical weaver-hangs: 14');
    });

    it('takes only so much from a host that answers without end, and still reads the others', async () => {
      peers[3]?.flood();
      const { code, document } = await status(config());
      expect(code).toBe(3);
      // Not `hung`: the answer was given up for its size, not for its time.
      expect(byPeer(document, ({ state }) => state)).toEqual({
        11: 'ready',
        12: 'ready',
        13: 'ready',
        14: 'garbled',
        15: 'ready',
      });
    });

    it.each([
      ['with a forced command', ',command="/bin/false"', null],
      ['without one', '', expect.any(String)],
    ])('an account restricted to the status ports sees the cluster, %s', async (_, command, hostname) => {
      const key = makeKey(first.folder, `viewer${command.length}`);
      const ports = peers.map(({ port }) => `permitopen="127.0.0.1:${port}"`).join(',');
      for (const sshd of [first, second])
        sshd.authorize([
          sshd.clientKey.publicKey,
          `restrict,port-forwarding,${ports}${command} ${key.publicKey}`,
        ]);
      const { code, document } = await status(config({ identity: key.file }));
      expect({ code, findings: alarms(document) }).toEqual({
        code: codeWithoutFindings(document),
        findings: [],
      });
      for (const peer of document.peers)
        expect(peer).toMatchObject({ state: 'ready', reach: 'report', via: 'status-port', hostname });
    });
  });

  describe('the console', () => {
    let screen: Screen | null = null;
    afterEach(async () => {
      first.signal('SIGCONT');
      second.signal('SIGCONT');
      screen?.kill();
      await screen?.ended;
      screen = null;
    });
    const open = async (interval: number, identity?: string): Promise<Screen> => {
      const file = config({ interval, ...(identity === undefined ? {} : { identity }) });
      screen = openScreen(['--config', file], { columns: 140, rows: 30 });
      await screen.until(/5 of 5 linked/);
      return screen;
    };
    const asked = () => peers.map((peer) => peer.asked());
    /** How often each peer was asked since then, at most. */
    const looks = (since: readonly number[]) =>
      Math.max(...asked().map((now, index) => now - (since[index] ?? 0)));

    it('shows what the reports say after one look at each', async () => {
      // Long enough that a busy machine draws the answer before the next look is due.
      const seen = await open(6000);
      for (const [trace, text] of [
        [parted, /4 of 5 linked/],
        [healthy, /5 of 5 linked/],
        ['01-launched-idle', /not primed: 5 of 5 peers up/],
      ] as const) {
        for (const peer of peers) peer.serve(trace);
        const since = asked();
        await seen.until(text);
        // The quickest may have been asked once more while the others had their turn.
        expect(looks(since)).toBeLessThanOrEqual(2);
      }
      const since = asked();
      await peers[4]?.close();
      await seen.until((text) => /✖ stopped|✖ not responding/.test(row(text, '10.77.0.15')));
      expect(looks(since)).toBeLessThanOrEqual(2);
    });

    it('shows a frozen SSH server as silent, with its age, while no other row waits; and sees it come back', async () => {
      const seen = await open(500);
      await seen.until((text) => /✔ ready/.test(row(text, '10.77.0.15')));
      second.signal('SIGSTOP');
      const since = asked();
      const silent = await seen.until((text) => /▲ no SSH|✖ down/.test(row(text, '10.77.0.15')));
      const others = asked().map((now, index) => now - (since[index] ?? 0));
      // It took the silent one's time-out to know; the others were looked at all the while.
      expect(others[4]).toBeLessThanOrEqual(1);
      for (const index of [0, 1, 2, 3]) {
        expect(others[index]).toBeGreaterThanOrEqual(3);
        expect(row(silent, `10.77.0.1${index + 1}`)).toMatch(/✔ ready|▲ degraded/);
      }
      second.signal('SIGCONT');
      await seen.until((text) => /✔ ready/.test(row(text, '10.77.0.15')));
    });

    /** A key without a shell, by which nobody sees that all these peers are one machine. */
    const watcher = (): string => {
      const key = makeKey(first.folder, `watcher${peers[0]?.port}`);
      const ports = peers.map(({ port }) => `permitopen="127.0.0.1:${port}"`).join(',');
      const line = `restrict,port-forwarding,${ports},command="/bin/false" ${key.publicKey}`;
      for (const sshd of [first, second]) sshd.authorize([sshd.clientKey.publicKey, line]);
      return key.file;
    };

    it('waits for nobody while a peer asks for a password, and asks again by r', async () => {
      const asking = await startSsh2Server({ password: 'open sesame' });
      try {
        const file = writeConfig(first.folder, peers, closed, {
          sshdOf: (peer) => (peer === peers[4] ? { ...first, ...asking } : first),
          interval: 500,
          identity: watcher(),
        });
        screen = openScreen(['--config', file], { columns: 140, rows: 30 });
        const seen = screen;
        await seen.until(/Password: _/);
        const since = asked();
        const others = () => [0, 1, 2, 3].map((at) => (asked()[at] ?? 0) - (since[at] ?? 0));
        await expect.poll(() => Math.min(...others())).toBeGreaterThan(1);
        expect(asked()[4]).toBe(0);
        seen.type(keys.esc);
        await seen.until(
          (text) => /not logged in/.test(row(text, '10.77.0.15')) && /✔ ready/.test(row(text, '10.77.0.11')),
        );
        seen.type('r');
        await seen.until(/Password: _/);
        seen.type('open sesame');
        await seen.until(/Password: \*{11}_/);
        seen.type(keys.enter);
        await seen.until((text) => /✔ ready/.test(row(text, '10.77.0.15')));
      } finally {
        await asking.stop();
      }
    });

    it('shows "no shell" to an account that has none', async () => {
      const seen = await open(500, watcher());
      await seen.until((text) =>
        peers.every(({ address }) => /✔ ready .* no shell/.test(row(text, address))),
      );
    });
  });
});
