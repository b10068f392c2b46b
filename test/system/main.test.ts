import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { main } from '../../source/cli/main.ts';
import { type DemoCluster, startDemo } from '../../source/demo/cluster.ts';
import { deadPeerFile } from '../support/program/snapshots.ts';

afterEach(() => vi.restoreAllMocks());

/** Runs a command in this process. */
const run = async (...argv: string[]) => {
  let output = '';
  const write = (piece: unknown, ...rest: unknown[]): boolean => {
    output += String(piece);
    const done = rest.at(-1);
    if (typeof done === 'function') done();
    return true;
  };
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'write').mockImplementation(write);
  return { code: await main(argv), output };
};

describe('plan', () => {
  let demo: DemoCluster;
  beforeAll(async () => {
    demo = await startDemo({ scenario: 'healthy', peers: 3, seed: 1 });
  });
  afterAll(() => demo.stop());

  it('finds the host to add by its name, and refuses one that is a peer', async () => {
    const plan = (host: string) => run('plan', 'add', host, '--config', demo.configFile);
    const [spare] = demo.spares;
    const fine = await plan('h4');
    expect(fine.output).toContain(`Add h4 (${spare?.address})?`);
    expect(fine.code).toBe(0);
    const peer = await plan('h2');
    expect(peer.output).toContain('h2 (127.77.0.12) is already a peer of demo-healthy.');
    expect(peer.code).toBe(2);
  });

  it('compares nothing with a snapshot that is anonymous, or of another cluster', async () => {
    const anonymous = `${demo.configFile}.snapshot`;
    await run('snapshot', '--anonymous', '-o', anonymous, '--config', demo.configFile);
    for (const file of [anonymous, deadPeerFile])
      expect(await run('plan', 'restart', 'h1', '--since', file, '--config', demo.configFile)).toEqual({
        code: 0,
        output: expect.stringMatching(/^The snapshot has none of these peers: .*\n\nRestart h1/),
      });
  });

  it('ends with 0 if the change can start, and with 3 if a check blocks it', async () => {
    const plan = () => run('plan', 'restart', '127.77.0.13', '--config', demo.configFile);
    const fine = await plan();
    expect(fine.output).not.toMatch(/blocked:|not known:/);
    expect(fine.code).toBe(0);
    await demo.faults.run('kill h2');
    const blocked = await plan();
    expect(blocked.output).toMatch(/✖ blocked: /);
    expect(blocked.code).toBe(3);
  });
});
