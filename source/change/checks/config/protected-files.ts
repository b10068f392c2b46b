import { hostRef, msg } from '../../../base/text/message.ts';
import { displayPath } from '../../../host/files/unit-directives.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { quote } from '../../../remote/quote.ts';
import type { CheckContext } from '../check.ts';
import { checkFact } from '../facts.ts';
import { block, type CheckIssue, withCommands } from '../result.ts';

/** Blocks if an attribute keeps this file from being replaced. */
export const protectedFileIssue = (context: CheckContext, id: HostAddress, path: string): CheckIssue =>
  checkFact(context, id, 'protectedFiles', (files) => {
    const file = files.find((one) => one.path === path);
    if (file === undefined) return null;
    const { attribute, isOnFolder } = file;
    const owner = isOnFolder ? path.replace(/\/[^/]*$/, '') : path;
    return withCommands(
      block(
        msg`${displayPath(path)} on ${hostRef(id)} can't be replaced, because ${isOnFolder ? 'its folder' : 'it'} has the attribute ${attribute}. Somebody has set that to protect it, so find out why before you take it off.`,
      ),
      id,
      [`chattr -${attribute === 'immutable' ? 'i' : 'a'} ${quote(owner)}`],
    );
  });
