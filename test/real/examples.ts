import { ok } from 'node:assert';
import { readFileSync } from 'node:fs';
import { onAll } from '../../scripts/lab/processes.ts';
import { HOOKS_FOLDER, type HookName, hookPath } from '../../source/host/hooks.ts';
import type { Site } from './site.ts';

/** Returns a block of code from an example in the manual's page on hooks. */
export function exampleBlock(title: string, language: string): string {
  const section = readFileSync('docs/changes/hooks.md', 'utf8').split(`## Example: ${title}\n`)[1] ?? '';
  const block = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(section)?.[1];
  ok(block, `The manual has no example for ${title}.`);
  return block;
}

/** Installs an example of the manual, as it is printed, on all peers. */
export async function installExample(
  { peers }: Site,
  title: string,
  names: readonly HookName[],
): Promise<void> {
  await onAll(peers, async (host) => {
    await host.run(`mkdir -p ${HOOKS_FOLDER}`);
    for (const name of names) await host.write(hookPath(name), exampleBlock(title, 'sh'), '755');
  });
}
