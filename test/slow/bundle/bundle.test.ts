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

it('keeps the old config if only a part of the new one fits on the disk', () => {
  const config = `${path}/full.json`;
  const add = (name: string, hosts: string) => [
    `${path}/cli.js`,
    'config',
    'add',
    name,
    '--hosts',
    hosts,
    '--config',
    config,
  ];
  node(...add('small', '127.0.0.2'));
  const before = readFileSync(config, 'utf8');
  const hosts = Array.from({ length: 100 }, (_, at) => `127.0.1.${at}`).join();
  // No file may grow beyond 1 KiB.
  const limited = ['-c', 'ulimit -f 1; exec "$@"', 'bash', process.execPath, ...add('large', hosts)];
  const { stderr } = spawnSync('bash', limited, { encoding: 'utf8', env: { HOME: path } });
  expect([readFileSync(config, 'utf8'), stderr]).toEqual([
    before,
    expect.stringContaining("can't be written"),
  ]);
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
