import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { HISTORY_BEGIN, HISTORY_END } from '../../../source/host/history.ts';
import { HOST_BEGIN, HOST_END } from '../../../source/host/probe-fields.ts';
import { REASONS } from '../../../source/host/reasons.ts';
import { assembleScript } from '../../../source/remote/assemble-script.ts';
import { BYTES_FOLLOW } from '../../../source/remote/command.ts';
import { fileUnchangedCodes } from '../../../source/remote/edit-file.ts';
import { PATCH_NAME } from '../../../source/remote/hooks.ts';
import { EXIT_JOB_NOT_BEGUN, JOB_NAME, JOB_WORD } from '../../../source/remote/job.ts';
import {
  EXIT_FENCED,
  FENCE_WORD,
  LEASE_WORD,
  LOCK_WORD,
  NOTICE_WORD,
  RECORD_WORD,
} from '../../../source/remote/lock/files.ts';
import { scripts } from '../../../source/remote/scripts.ts';
import { STAMPS_WORD } from '../../../source/remote/stamps.ts';
import { rmpeerNotRunCodes, tombstonesUnchangedCodes } from '../../../source/remote/tombstones.ts';
import { EXIT_HOST_UNCHANGED, loadImages, previewDownload } from '../../../source/remote/upgrade.ts';
import { EXIT_DOCKER_ASLEEP, EXIT_WEAVE_MAY_RUN, EXIT_WOULD_RESTART } from '../../../source/remote/weave.ts';
import { NAME_ALIAS } from '../../../source/weave/harmless-patterns.ts';
import { inventoryPeer } from '../../support/cluster/inventory-peer.ts';

const filesIn = (folder: string, pattern: RegExp): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => pattern.test(file));

describe('assembling a script', () => {
  it.each([
    ['drops comment lines and empty lines', '# a\n\n  # b\necho "#" $#\n', 'echo "#" $#\n'],
    ['inlines a sourced file, and what that sources', 'a\n  . ./outer.sh\nz\n', "a\necho '$&'\nb\nz\n"],
    ['embeds a file as one word', 'text=$(cat ./lib/inner.sh)\n', `text='echo '\\''$&'\\'''\n`],
    ['leaves files of the host alone', '. "$file"\nx=$(cat "$file")\n', '. "$file"\nx=$(cat "$file")\n'],
  ])('%s', (_, text, assembled) => {
    const includes = { 'outer.sh': '. ./lib/inner.sh\nb\n', 'lib/inner.sh': "# Header.\necho '$&'\n" };
    expect(assembleScript(text, includes)).toBe(assembled);
  });

  it('throws for an unknown file', () => {
    expect(() => assembleScript('. ./typo.sh\n', {})).toThrow('typo.sh');
  });
});

it.each(Object.entries(scripts))('%s is whole, and needs no file of ours on the host', (_, script) => {
  expect(script).not.toMatch(/ \.\/\w/);
  expect(script).toMatch(/\n$/);
});

it('includes each file of lib/ and probe/ in some script, since ShellCheck sees it only there', () => {
  const files = filesIn('source/remote/scripts', /\.(?:sh|awk)$/);
  const all = files.map((file) => readFileSync(`source/remote/scripts/${file}`, 'utf8')).join('');
  expect(files.filter((file) => /^(?:lib|probe)\//.test(file) && !all.includes(` ./${file}`))).toEqual([]);
});

describe('TypeScript and the scripts agree', () => {
  const download = previewDownload('');
  const copySeconds = loadImages(inventoryPeer(), { from: '', command: download }, []).timeout / 1000;

  it.each<[keyof typeof scripts, string]>([
    ['probe', `'${HOST_BEGIN}' "$output" '${HOST_END}'`],
    ['probe', `"${NAME_ALIAS}%d"`],
    ['history', `'${HISTORY_BEGIN}'`],
    ['history', `'${HISTORY_END}'`],
    ['lockFence', `echo "${FENCE_WORD} $1"; exit ${EXIT_FENCED};`],
    ['lockLeaseLaunch', `printf "${LEASE_WORD} %s`],
    ['lockLeaseLaunch', `echo ${LEASE_WORD} no-bash`],
    ['lockFence', `"$name" != ${JOB_NAME} `],
    ['lockFence', `"$name" != ${PATCH_NAME} `],
    ['jobLaunch', `s/^/${JOB_WORD} /`],
    ['jobLaunch', `refuse ${EXIT_JOB_NOT_BEGUN} job-unwritten`],
    ['weaveKeepAdded', `refuse ${EXIT_JOB_NOT_BEGUN} added-unwritten`],
    ['lockReadNotice', `${NOTICE_WORD} %s`],
    ['stamps', `${STAMPS_WORD} %s`],
    ['lockRead', `emit ${LOCK_WORD} 1`],
    ['lockRead', `emit ${LOCK_WORD} end`],
    ['lockRelease', `echo "${RECORD_WORD} $1"`],
    ['weaveReset', `refuse ${EXIT_WOULD_RESTART} unit-restarts`],
    ['weaveWipe', `refuse ${EXIT_WEAVE_MAY_RUN} weave-runs`],
    ['weavePrime', `explain docker-asleep; return ${EXIT_DOCKER_ASLEEP};`],
    ['weaveRmpeer', `case $code in ${rmpeerNotRunCodes.join(' | ')}) exit 1`],
    ['scriptPlace', `refuse ${EXIT_HOST_UNCHANGED} script-differs`],
    ['scriptPreview', `echo ${BYTES_FOLLOW} `],
    ['imagesPull', `exit ${EXIT_HOST_UNCHANGED}\n`],
    ['imagesLoad', `exit ${EXIT_HOST_UNCHANGED}\n`],
    ['imagesLoad', `"timeout ${copySeconds}"`],
    ['imagesSend', `echo ${BYTES_FOLLOW} `],
  ])('%s has %j', (name, text) => expect(scripts[name]).toContain(text));

  const { lockFence, lockLeaseLaunch, lockRead, lockRelease } = scripts;
  const lock = lockLeaseLaunch + lockRead + lockRelease;
  const unknownField = /(?:emit_unknown|["']!) \S+ ([\w-]+)|why="?(cannot|foreign-\w+)/g;
  /** The answers of the lock that are no error. */
  const lockResults = ['swapped', 'differs', 'no-lease', 'running', 'guarded', 'held', 'over'];

  it.each<[keyof typeof REASONS, string, RegExp]>([
    ['probe', scripts.probeExtended, unknownField],
    ['history', scripts.history, unknownField],
    [
      'lock',
      lock,
      /(?<!lock )\b(?:end|refuse|reply|emit cannot|echo weave-console-lease) ([\w-]+)|why="?([\w-]+)/g,
    ],
    ['fence', lockFence, /refuse ([\w-]+)/g],
    ['command', Object.values(scripts).join(''), /(?:refuse \d+|explain) ([\w-]+)/g],
  ])('on the reasons of the group %s', (group, text, pattern) => {
    const words = new Set([...text.matchAll(pattern)].map(([, word, other]) => word ?? other));
    if (group === 'lock') for (const word of lockResults) words.delete(word);
    // The probe also tries the lock's folders.
    if (group === 'probe')
      for (const word of ['cannot', 'foreign-file', 'foreign-folder']) words.delete(word);
    expect(words).toEqual(new Set(Object.keys(REASONS[group])));
  });

  it('that scripts print no sentences', () => {
    const sentence =
      /\b(?:echo|printf?|refuse \d+|explain|emit_unknown \S+) [^|;\n]*\b(?:is|was|has|does|could|may) no.*/g;
    expect(Object.values(scripts).join('').match(sentence)).toBeNull();
  });

  it.each([
    ['an edit', scripts.unitWrite + scripts.fileDeleteBackups, [...fileUnchangedCodes, 70]],
    ['tombstones', scripts.tombstoneAdd + scripts.weaveRmpeer, tombstonesUnchangedCodes],
  ])('on the exit codes of %s', (_, text, expected) => {
    const codes = [...text.matchAll(/(?:refuse|exit) (\d\d)/g)].map(([, code]) => Number(code));
    expect(new Set(codes)).toEqual(new Set(expected));
  });
});

it('keeps shell and awk programs of more than a few lines out of template strings', () => {
  const withPrograms = filesIn('source', /\.tsx?$/).filter((file) => {
    const code = readFileSync(`source/${file}`, 'utf8').replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*/gm, '');
    const templates = code.match(/`(?:[^`\\]|\\.)*`/gs) ?? [];
    return templates.some(
      (text) =>
        text.split('\n').length > 5 && /; (?:then|do)\b|\besac\b|"\$[\w@]|^(?:BEGIN|END) \{/m.test(text),
    );
  });
  expect(withPrograms).toEqual([]);
});

it("gives nsenter in weave's image no process, since the busybox of weave 2.5 can't parse -t", () => {
  expect(
    Object.values(scripts)
      .join('\n')
      .match(/busybox nsenter.* -t .*/g),
  ).toBeNull();
});

it('no script gives sync a file, since an old one then flushes every file system', () => {
  expect(Object.entries(scripts).flatMap(([name, text]) => (/\bsync ["$-]/.test(text) ? name : []))).toEqual(
    [],
  );
});
