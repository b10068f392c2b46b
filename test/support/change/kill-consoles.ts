import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { ChangeRequest } from '../../../source/session/change/model.ts';
import type { ChildNews, Moment } from './change-child.ts';
import { type Ended, runConsole, type Site } from './change-site.ts';

export type Point = { readonly step: string; readonly when: Moment };

/** Each of these steps with each of these moments. Manual steps send no command, and the last one only has its end. */
export const pointsOf = (steps: readonly string[], moments: readonly Moment[]): readonly Point[] =>
  steps.flatMap((step) => {
    if (step === 'summary') return { step, when: 'release' };
    if (/^(?:work|evidence)\b/.test(step)) return { step, when: 'ready' };
    return moments.map((when) => ({ step, when }));
  });

/**
 * Runs one change and kills its console at each point; the next one resumes it. They take turns on three machines: two with
 * a journal each that lacks what the others did, and one without any.
 */
export const killConsoles = async (
  site: Site,
  change: ChangeRequest,
  points: readonly Point[],
  {
    expects = [],
    unknown,
    confirmsGroups,
    onNews,
  }: {
    readonly expects?: readonly string[];
    readonly unknown?: readonly string[];
    readonly confirmsGroups?: boolean;
    readonly onNews?: (news: ChildNews) => void;
  } = {},
): Promise<{ readonly killed: readonly string[]; readonly end: Extract<Ended, { kind: 'ended' }> }> => {
  const killed: string[] = [];
  for (const [index, die] of [...points, null].entries()) {
    const who = ['anna', 'ben', 'carl'][index % 3] ?? '';
    const journal = who === 'carl' ? mkdtempSync(join(site.folder, 'empty-')) : join(site.folder, who);
    const mode = index === 0 ? 'begin' : 'resume';
    const task = {
      config: site.demo.configFile,
      journal,
      who,
      speed: 6,
      change,
      mode,
      die,
      expects,
      unknown,
      confirmsGroups,
    } as const;
    const ended = await runConsole(site, task, onNews);
    if (ended.kind === 'killed') killed.push(ended.at);
    else if (die === null) return { killed, end: ended };
    else throw new Error(`The change ended. Its console should have been killed at ${die.step} ${die.when}.`);
  }
  throw new Error('There was no last console.');
};
