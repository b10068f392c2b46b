import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import stringWidth from 'string-width';
import { afterAll, describe, expect, it } from 'vitest';
import { isNarrow } from '../../../source/base/text/narrow.ts';
import { bundle, bundleProgram } from '../../../source/bundle/bundle.ts';
import { patches } from '../../../source/bundle/package-patches.ts';
import { asciiFor } from '../../../source/ui/text/glyphs.ts';
import { temporaryFolder } from '../../support/ssh/keys.ts';

const { path, remove } = temporaryFolder();
afterAll(remove);
const { inputs } = await bundleProgram(path);
const program = readFileSync(`${path}/program.js`);
const node = (...args: string[]) =>
  execFileSync(process.execPath, args, { encoding: 'utf8', env: { HOME: path } });

it.each(Object.keys(patches))('applies the patch %s', (name) => {
  expect(inputs).toHaveProperty([`patch:${name}`]);
});

it('never calls fetch, and keeps the other way in which Yoga loads its code', () => {
  expect(program.toString().match(/(?<![.\w])fetch\(/g)).toBeNull();
  expect(Object.keys(inputs).filter((file) => file.includes('yoga-wasm-base64'))).toHaveLength(1);
});

it('caches code that the next start accepts', () => {
  const file = `${path}/.cache/weave-console/code-node${Number.parseInt(process.versions.node, 10)}-${process.arch}`;
  const start = () => {
    node(`${path}/cli.js`, '--version');
    return statSync(file).mtimeMs;
  };
  expect(start()).toBe(start());
});

describe('if only a part of a new file fits on the disk', () => {
  /** Runs Node.js so that no file may grow beyond 1 KiB, and returns its errors. */
  const onFullDisk = (args: readonly string[], env = {}) =>
    spawnSync('bash', ['-c', 'ulimit -f 1; exec "$@"', 'bash', process.execPath, ...args], {
      encoding: 'utf8',
      env: { HOME: path, ...env },
    }).stderr;

  it.each([
    { name: 'as usual', env: {} },
    { name: 'in a snap', env: { SNAP: '/snap/node/current' } },
  ])('the old config stays: $name', ({ name, env }) => {
    const config = `${path}/${name}.json`;
    const add = (cluster: string, hosts: string) => [
      `${path}/cli.js`,
      'config',
      'add',
      cluster,
      '--hosts',
      hosts,
      '--config',
      config,
    ];
    node(...add('small', '127.0.0.2'));
    const before = readFileSync(config, 'utf8');
    const hosts = Array.from({ length: 100 }, (_, at) => `127.0.1.${at}`).join();
    expect(onFullDisk(add('large', hosts), env)).toContain("can't be saved: file too large");
    expect(readFileSync(config, 'utf8')).toBe(before);
  });

  it('the patched atomically keeps the old file', async () => {
    const file = `${path}/full/file`;
    const contents = `import { writeFileSync } from 'atomically'; for (const text of ['old', 'new'.repeat(999)]) writeFileSync('${file}', text);`;
    await bundle({}, `${path}/full`, {
      stdin: { contents, resolveDir: '.' },
      outExtension: { '.js': '.mjs' },
    });
    expect(onFullDisk([`${path}/full/stdin.mjs`])).toContain('EFBIG');
    expect(readFileSync(file, 'utf8')).toBe('old');
  });
});

describe('the patched string-width', () => {
  it('counts one column only for characters that have one, among them all signs of the screens', () => {
    const narrow = Array.from({ length: 0x1_0000 }, (_, code) => String.fromCharCode(code)).filter(isNarrow);
    expect(narrow.filter((sign) => stringWidth(sign) !== 1)).toEqual([]);
    expect([...asciiFor.keys()].filter((sign) => !isNarrow(sign))).toEqual([]);
  });

  it('measures as the package does', async () => {
    const texts = ['', '\u001B[1m✔ ok\u001B[22m', '東', '✔\uFE0F', 'e\u0301', 'a\nb', 'a\u001B[2Jb'];
    const contents = `import width from 'string-width'; console.log(${JSON.stringify(texts)}.map((text) => [width(text), width(text, { countAnsiEscapeCodes: true })]).join());`;
    await bundle({}, path, { stdin: { contents, resolveDir: '.' }, outExtension: { '.js': '.mjs' } });
    expect(node(`${path}/stdin.mjs`).trim()).toBe(
      texts.map((text) => [stringWidth(text), stringWidth(text, { countAnsiEscapeCodes: true })]).join(),
    );
  });
});
