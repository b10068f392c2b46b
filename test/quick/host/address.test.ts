import { expect, it } from 'vitest';
import { isMalformedEntry } from '../../../source/host/address.ts';

it.each([
  '10.0.0.1',
  '10.0.0.1:6790',
  'h1',
  'db_1.example.com.',
  '[fd00::1]:6783',
  'fd00::1',
  '(removed)',
  '%H',
])('%s may be an entry of PEERS', (entry) => expect(isMalformedEntry(entry)).toBe(false));

it.each([
  '10.0.0.110.0.0.2',
  '10.0.0',
  '10.0.0.256',
  '10.0.0.1,10.0.0.2',
  '10.0.0.1/24',
  'h1:70000',
  'h1:port',
])('%s is no entry of PEERS', (entry) => expect(isMalformedEntry(entry)).toBe(true));
