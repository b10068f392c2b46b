import { UsageProblem } from '../../source/base/text/usage-problem.ts';

/** The release notes, as Markdown. */
export type ReleaseNotes = {
  /** Whether the commit has changes that no version names yet. */
  readonly isPreview: boolean;
  readonly text: string;
};

/** Makes the release notes from the newest entry of the changelog, which must be that of `version`, or "Unreleased". */
export const releaseNotes = (changelog: string, version: string, commit: string): ReleaseNotes => {
  const newest = changelog
    .split(/^## /m)
    .slice(1)
    .map((entry) => {
      const [heading = '', ...lines] = entry.split(/\r?\n/);
      return { name: /[\w.+-]+/.exec(heading)?.[0], body: lines.join('\n').trim() };
    })
    .find(({ body }) => body !== '');
  if (newest === undefined)
    throw new UsageProblem(`CHANGELOG.md has no entry. Write one under "## ${version}".`);
  const isPreview = newest.name === 'Unreleased';
  if (!isPreview && newest.name !== version)
    throw new UsageProblem(
      `package.json has version ${version}, but the newest entry of CHANGELOG.md is ${newest.name}. Make them agree.`,
    );
  const title = `weave-console ${version}${isPreview ? ' with unreleased changes' : ''}`;
  return { isPreview, text: `# ${title}\n\nBuilt from commit ${commit}.\n\n${newest.body}\n` };
};
