import { expect, it } from 'vitest';
import { formatStamps, stampedParts, withReusedParts } from '../../../source/host/reused-facts.ts';

const VERSION = '= docker 28.5.2 1.24 1.51\n';
const kept = stampedParts(`= uid 0\n${VERSION}= stamp docker-version:boot-7\n= routes-known yes\n`, 0);

it('tells the host the stamp of what it has printed whole', () =>
  expect(formatStamps(kept)).toBe('docker-version:boot-7'));

it.each([
  ['puts a reused part back', '= uid 0\n= reused docker-version\n', `= uid 0\n${VERSION}`],
  ['adds nothing that the host has not confirmed', '= uid 0\n', '= uid 0\n'],
  ['leaves out a part that was never kept', '= reused name-servers\n= uid 0\n', '= uid 0\n'],
  [
    'takes the new answer, without its stamp',
    '= docker 29\n= stamp docker-version:boot-8\n',
    '= docker 29\n',
  ],
])('the completed output %s', (_, stdout, whole) => expect(withReusedParts(stdout, kept)).toBe(whole));

it.each([
  ['has no stamp', ''],
  ['has an empty stamp', '= stamp docker-version:\n'],
  ['has a stamp that is more than a word', "= stamp docker-version:a'; reboot\n"],
  ['has the stamp of an unknown part', '= stamp firewall:1\n'],
])('keeps no answer that %s', (_, stamp) => expect(stampedParts(VERSION + stamp, 0).size).toBe(0));
