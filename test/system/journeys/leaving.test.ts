import { globSync, readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openJourney, walk } from '../../support/change/change-journey.ts';
import { gaveBack, keys } from '../../support/program/journey.ts';
import { openScreen } from '../../support/program/pty.ts';
import { needs } from '../../support/runner/requirements.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const demoFolders = (folder: string) => readdirSync(folder).filter((name) => name.startsWith('weave-demo-'));

/** Processes on this machine that have this variable in their environment. */
const processesWith = (variable: string): string[] =>
  readdirSync('/proc').filter((pid) => {
    if (!/^\d+$/.test(pid)) return false;
    try {
      return readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0').includes(variable);
    } catch {
      return false;
    }
  });

/** As a user without a home, whose logs must end with the demo. */
const openDemo = (...args: readonly string[]) => {
  const { path, remove } = temporaryFolder();
  const env = { TMPDIR: path, HOME: '/dev/null/home' };
  const screen = openScreen(['demo', '--scenario', 'healthy', ...args], { columns: 100, rows: 30 }, env);
  onTestFinished(() => {
    screen.kill();
    remove();
  });
  return { screen, folder: path };
};

/** Opens the plan of a restart, chooses the wait for work on the host, and goes on until weave is stopped. */
const stopForMaintenance = async (screen: ReturnType<typeof openScreen>) => {
  // The quorum is known from the other peers before h1 has answered, and until then R is refused.
  await screen.until(/R restart h1/);
  screen.type('R');
  await walk(screen, { upTo: /Restart h1/ });
  screen.type('m');
  await screen.until(/m {2}only restart/);
  await walk(screen, { upTo: /Patch or reboot/ });
};

const whereItStands =
  /Restart h1 \(127\.77\.0\.11\): not finished\.\s+done: Stop weave on h1\s+step \d of \d, Patch or reboot [\s\S]*It was not started\./;

describe('leaving', needs('Linux'), () => {
  it.each([
    ['q', 0],
    ['Ctrl-C', 0],
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGHUP', 129],
    ['SIGKILL', 137],
  ] as const)('the demo by %s restores the terminal, and leaves no process or folder', async (how, code) => {
    const { screen, folder } = openDemo('--peers', '2');
    await screen.until(/2 of 2 linked/);
    expect(demoFolders(folder)).toHaveLength(1);
    expect(processesWith(`TMPDIR=${folder}`).length).toBeGreaterThanOrEqual(2);
    if (how === 'q') screen.type('q');
    else if (how === 'Ctrl-C') screen.type(keys.ctrlC);
    else screen.kill(how);
    expect(await screen.ended).toBe(code);
    // Nothing can restore the terminal after SIGKILL.
    if (how !== 'SIGKILL') expect(gaveBack(screen.raw())).toBe(true);
    if (code === 0) expect(demoFolders(folder)).toEqual([]);
    await expect.poll(() => processesWith(`TMPDIR=${folder}`)).toEqual([]);
    expect(demoFolders(folder)).toEqual([]);
  });

  it('a first console by a signal saves its compiled code', async () => {
    const { path, remove } = temporaryFolder();
    const args = ['demo', '--scenario', 'healthy', '--peers', '1'];
    const screen = openScreen(args, { columns: 100, rows: 30 }, { XDG_CACHE_HOME: path });
    onTestFinished(() => {
      screen.kill();
      remove();
    });
    await screen.until(/demo-healthy/);
    screen.kill('SIGHUP');
    expect(await screen.ended).toBe(129);
    expect(readFileSync(globSync(`${path}/weave-console/code-*`)[0] ?? '').includes('runUntilQuit')).toBe(
      true,
    );
  });

  it('a change in the demo asks first, then says where the change stands', async () => {
    const { screen } = openDemo('--peers', '3', '--speed', '10');
    await screen.until(/3 of 3 linked/);
    await stopForMaintenance(screen);
    screen.type(keys.ctrlC);
    await screen.until(/Leave with a change in progress\?[\s\S]*Anyone can resume it/);
    screen.type('y');
    expect(await screen.ended).toBe(7);
    expect(gaveBack(screen.raw())).toBe(true);
    expect(screen.text()).toMatch(whereItStands);
    expect(screen.text()).toMatch(/nothing to resume/);
  });

  it('a change by SIGTERM names the command that resumes it', async () => {
    const { demo, screen, end } = await openJourney({ scenario: 'healthy', peers: 3 });
    onTestFinished(end);
    await screen.until(/3 of 3 linked/);
    await stopForMaintenance(screen);
    screen.kill('SIGTERM');
    expect(await screen.ended).toBe(143);
    expect(gaveBack(screen.raw())).toBe(true);
    expect(screen.text()).toMatch(whereItStands);
    const [, command = ''] = /before this one is resumed:\s+weave-console (.*)/.exec(screen.text()) ?? [];
    expect(command).toBe(`resume --config ${demo.configFile}`);
    const next = openScreen(
      command.split(' '),
      { columns: 100, rows: 40 },
      { XDG_STATE_HOME: dirname(demo.configFile) },
    );
    onTestFinished(() => next.kill());
    // The lock may still name the step before. Its result is then checked again, without a key.
    await next.until(/Patch or reboot h1 now/);
  });
});
