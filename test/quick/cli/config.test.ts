import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { addToConfig, editConfig, listClusters } from '../../../source/cli/config.ts';

const folder = mkdtempSync(join(tmpdir(), 'weave-console-config-'));
afterAll(() => rmSync(folder, { recursive: true }));

let count = 0;
const configFile = (): string => {
  const path = join(folder, `${count++}.json`);
  writeFileSync(path, '{"schema": 1, "clusters": {"prod": {"hosts": [{"address": "10.0.0.1"}]}}}\n');
  return path;
};

describe('config edit', () => {
  it('keeps what was written, byte by byte', () => {
    const path = configFile();
    expect(editConfig(path, 'sed -i s/prod/mine/')).toBe(`Saved ${path}.`);
    expect(readFileSync(path, 'utf8')).toBe(
      '{"schema": 1, "clusters": {"mine": {"hosts": [{"address": "10.0.0.1"}]}}}\n',
    );
  });

  it('begins with an example where there is no file', () => {
    const path = join(folder, 'fresh', 'config.json');
    editConfig(path, 'sed -i s/prod/mine/');
    expect(listClusters({ config: path })).toEqual(['mine: 10.0.0.11 10.0.0.12 10.0.0.13']);
  });

  it('writes nothing where nothing was changed', () => {
    const path = configFile();
    expect(editConfig(path, 'true')).toBe(`Nothing was changed in ${path}.`);
    const none = join(folder, 'none.json');
    expect(() => editConfig(none, 'false')).toThrow(/Nothing was changed: the editor \(false\) failed/);
    expect(existsSync(none)).toBe(false);
  });

  it.each([
    ['sed -i s/schema/shema/', /shema: is not a setting this version knows/],
    ["sed -i 's/{//'", /not valid JSON/],
  ])('leaves the file, and what was typed, where that is wrong: %s', (editor, why) => {
    const path = configFile();
    const before = readFileSync(path, 'utf8');
    let message = '';
    try {
      editConfig(path, editor);
    } catch (problem) {
      message = (problem as Error).message;
    }
    expect(message).toMatch(why);
    expect(readFileSync(path, 'utf8')).toBe(before);
    const [, copy = ''] = /Your text is in (\S+)\.$/.exec(message) ?? [];
    expect(readFileSync(copy, 'utf8')).not.toBe(before);
    rmSync(join(copy, '..'), { recursive: true });
  });

  it('does not write over what somebody else wrote meanwhile', () => {
    const path = configFile();
    expect(() => editConfig(path, `echo other >${path}; sed -i s/prod/mine/`)).toThrow(
      /was changed by somebody else/,
    );
    expect(readFileSync(path, 'utf8')).toBe('other\n');
  });
});

describe('config add', () => {
  it('says where it is and how to open it', () => {
    const path = join(folder, 'added.json');
    const asked = {
      name: 'stage',
      hosts: ['a', 'b'],
      settings: { port: 2222 },
      config: path,
    };
    expect(
      addToConfig({ name: 'one', hosts: ['ops@a'], settings: {}, config: `${path}.one` }).slice(3),
    ).toEqual([
      `  weave-console config remove one --config ${path}.one`,
      `  weave-console --config ${path}.one --cluster one --peers ops@a`,
    ]);
    expect(addToConfig(asked)).toEqual([
      `Saved stage in ${path}. To open it:`,
      `  weave-console --config ${path} --cluster stage`,
    ]);
    expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({
      schema: 1,
      clusters: {
        stage: { port: 2222, hosts: [{ address: 'a' }, { address: 'b' }] },
      },
    });
    expect(() => addToConfig(asked)).toThrow(/there is a cluster "stage" already/);
  });
});

it('loses nothing when two programs write the config at once', async () => {
  const path = join(folder, 'both.json');
  const module = new URL('../../../source/disk/save-config.ts', import.meta.url).href;
  const add = (who: string) =>
    promisify(execFile)(process.execPath, [
      '--input-type=module',
      '-e',
      `const { addCluster } = await import('${module}');
       for (let n = 0; n < 30; n++) addCluster('${who}' + n, { hosts: [{ address: 'a' }] }, '${path}');`,
    ]);
  await Promise.all([add('one'), add('two')]);
  expect(listClusters({ config: path })).toHaveLength(60);
});
