import { expect, it } from 'vitest';
import { replaceAddresses } from '../../../source/change/describe/titles.ts';

it.each(['ssh-keygen -R 10.0.0.4 -f known_hosts', "ssh-keygen -R '[10.0.0.4]:2222' -f known_hosts"])(
  'keeps the address under which known_hosts has the key of a reinstalled host: %s',
  (command) => {
    expect(replaceAddresses([['10.0.0.4', 'h4']], `10.0.0.4 has changed: ${command}`)).toBe(
      `h4 has changed: ${command}`,
    );
  },
);
