import fc from 'fast-check';
import { expect, it } from 'vitest';
import { endSentence } from '../../../../source/base/text/formatting.ts';
import { redactUnknownWords } from '../../../../source/base/text/secret.ts';
import { truncate, width } from '../../../../source/base/text/width.ts';

it.each([
  ['It broke', 'It broke.'],
  ['It broke.. ', 'It broke.'],
  ['Is it right?.', 'Is it right?'],
])('ends the sentence %j once', (text, ended) => {
  expect(endSentence(text)).toBe(ended);
});

it.each([
  ['+ WEAVE_PASSWORD=hunter2', '+ WEAVE_PASSWORD=(removed)'],
  ["+ WEAVE_PASSWORD='hun ter2'", '+ WEAVE_PASSWORD=(removed)'],
  ['{"password": "hunter2"}', '{"password": (removed)'],
  ['docker run --password hunter2 weave', 'docker run --password (removed)'],
  ['weave launch --token hunter2 a', 'weave launch --token (removed)'],
  ['get http://ann:hunter2@proxy:3128/ failed', 'get http://(removed)@proxy:3128/ failed'],
  ['get http://jane@corp.example:hunter2@proxy:3128/ failed', 'get http://(removed)@proxy:3128/ failed'],
  ['invalid proxy svc:hunter2@proxy:3128', 'invalid proxy (removed)@proxy:3128'],
  ['unknown argument hunter2 Xk3fq, ignoring', 'unknown argument (removed) ignoring'],
  ['lookup hunter2: no such host', 'lookup (removed) no such host'],
  ['+ PROXY=hunter2', '+ PROXY=(removed)'],
  ['+ aHVudGVyMg==', '+ (removed)'],
  ['Passphrase: hunter2', 'Passphrase: (removed)'],
])('removes the secret from %j', (line, wanted) => {
  expect(redactUnknownWords(line)).toBe(wanted);
});

it.each([
  '65536 IPs taken over from 82:93:65:46:db:ca',
  'INFO: ->[10.0.0.1:6783] error: password specified, but peer requested an unencrypted connection',
  'INFO: 2026/03/01 10:00:01.123456 ->[10.0.0.2:6783|82:93:65:46:db:ca(db-fra-2)]: connection ready',
  'Expired token 10.32.0.0 at http://10.0.0.1:6784/ip',
])('leaves %j unchanged', (line) => {
  expect(redactUnknownWords(line)).toBe(line);
});

it('shows the names that it is given', () => {
  expect(redactUnknownWords('lookup kiwi.lan: no such host', ['kiwi.lan'])).toBe(
    'lookup kiwi.lan: no such host',
  );
});

it.each([
  ['héllo', 5],
  ['日本', 4],
  ['👩\u200d🚀', 2],
  ['⚠\ufe0f', 2],
  ['●○✓✗…│█░', 8],
])('%j is %i columns wide', (text, columns) => {
  expect(width(text)).toBe(columns);
});

it('cuts a text to a width, and marks the cut', () => {
  expect(truncate('日本語', 5)).toBe('日本…');
  fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), fc.integer({ min: 1, max: 20 }), (text, columns) => {
      const fitted = truncate(text, columns);
      expect(width(fitted)).toBeLessThanOrEqual(columns);
      expect(fitted === text || fitted.endsWith('…')).toBe(true);
      if (width(text) <= columns) expect(fitted).toBe(text);
    }),
  );
});
