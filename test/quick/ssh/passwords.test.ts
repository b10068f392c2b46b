import { expect, it } from 'vitest';
import { Secret } from '../../../source/base/text/secret.ts';
import { createPasswords } from '../../../source/ssh/login/passwords.ts';

/** Plays events such as `tab h1` (a password for all hosts is accepted there), and says which hosts would get one unasked. */
async function hostsWithPassword(events: string): Promise<string> {
  const passwords = createPasswords();
  for (const [event, where = ''] of events.split(', ').map((words) => words.split(' '))) {
    const reply = { secret: new Secret('open sesame'), forAll: event === 'tab' };
    if (event === 'found') passwords.found(where);
    else {
      await passwords.askFor({ where, text: 'Password', about: '' }, async () => reply);
      passwords.accepted(where);
    }
  }
  return ['h1', 'h2', 'h3', 'h4'].filter((where) => passwords.of(where) !== null).join(' ');
}

it.each([
  ['a password for one host stays there', 'enter h1', 'h1'],
  ['one for all hosts goes to those that a person has named', 'tab h1', 'h1 h2 h3 h4'],
  ['and to one that was found before', 'found h3, tab h1', 'h1 h2 h3 h4'],
  ['but not to one that is found later', 'tab h1, found h3', 'h1 h2 h4'],
  ['a new login with the old answer does not change that', 'tab h1, found h3, enter h1', 'h1 h2 h4'],
  ['a new answer for all hosts does', 'tab h1, found h3, found h4, tab h3', 'h1 h2 h3 h4'],
])('%s', async (_, events, hosts) => {
  expect(await hostsWithPassword(events)).toBe(hosts);
});
