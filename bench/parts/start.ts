import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { programs, type Start, settledConsole, timeUntil } from '../console.ts';
import { figure, table } from '../markdown.ts';
import { onOneCore } from '../processes.ts';
import { isAnyFrame } from '../screen-signs.ts';
import { median, repeat } from '../stats.ts';
import type { Part } from './part.ts';

const PEERS = 25;

/** Measures the time from the start of the process to its first frame, for both forms of the program. */
export const start: Part = ({ isQuick, withSite }) =>
  withSite(PEERS, async (site) => {
    const newCache = () => ({ XDG_CACHE_HOME: mkdtempSync(join(site.folder, 'cache-')) });
    const executable: Start = { program: programs.executable, env: newCache() };
    // One use leaves the compiled code.
    for (const how of [{}, executable]) await (await settledConsole(site, how)).stop();
    const frame = (how: Start) => onOneCore(site.sshd.pid, () => timeUntil(site, isAnyFrame, how));
    const values = await repeat(isQuick ? 1 : 9, async () => ({
      package: { usual: await frame({}), first: await frame({ env: newCache() }) },
      executable: { usual: await frame(executable), first: await frame({ ...executable, env: newCache() }) },
    }));
    const row = (form: 'package' | 'executable') => {
      const usual = median(values.map((round) => round[form].usual));
      const first = median(values.map((round) => round[form].first));
      return [form, `${figure(usual)} ms`, `${figure(first)} ms`];
    };
    const head = [`${PEERS} peers, median of ${values.length}`, 'first frame', 'at the very first start'];
    return { values, text: table([head, row('package'), row('executable')]) };
  });
