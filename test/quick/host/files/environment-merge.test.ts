import { expect, it } from 'vitest';
import { mergeCopy } from '../../../../source/host/files/environment-merge.ts';
import { usedVariables } from '../../../../source/host/files/weave-variables.ts';

const COPY = '# theirs\nPEERS="a b"\nEXTRA=1\n';

it.each([
  ["weave's empty file becomes the copy", true, '', COPY],
  [
    "weave's file keeps the lines and values of its host",
    true,
    'TZ=UTC\nPEERS=a\nEXTRA=2',
    'TZ=UTC\nPEERS="a b"\nEXTRA=2',
  ],
  ["weave's file gets a variable that it lacks", true, 'TZ=UTC\nPEERS=a\n', 'TZ=UTC\nPEERS="a b"\nEXTRA=1\n'],
  ["weave's file loses a variable of Docker", true, 'DOCKER_BRIDGE=b\n', COPY],
  ["a shared file gets only weave's variables", false, '# ours\nEXTRA=2', '# ours\nEXTRA=2\nPEERS="a b"\n'],
  [
    'a shared file keeps a variable of Docker',
    false,
    'DOCKER_HOST=x\nWEAVE_MTU=1\n',
    'DOCKER_HOST=x\nPEERS="a b"\n',
  ],
  ['a value of several lines stays whole', false, 'A="1\nPEERS=x"\n', 'A="1\nPEERS=x"\nPEERS="a b"\n'],
  ['a second assignment goes', false, 'PEERS=a\nA=1\nPEERS=b\n', 'PEERS="a b"\nA=1\n'],
])('%s', (_, isForWeaveAlone, own, expected) => {
  const merge = (text: string) => mergeCopy(COPY, text, usedVariables([]), isForWeaveAlone);
  expect([merge(own), merge(merge(own))]).toEqual([expected, expected]);
});
