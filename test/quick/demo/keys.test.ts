import ssh2 from 'ssh2';
import { expect, it } from 'vitest';
import { newKey } from '../../../source/demo/ssh-server.ts';

it('never returns an invalid key, though ssh2 makes one in some hundreds', () => {
  for (let made = 0; made < 1500; made++)
    for (const key of Object.values(newKey('demo')))
      expect(ssh2.utils.parseKey(key)).not.toBeInstanceOf(Error);
});
