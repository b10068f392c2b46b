import { listNames } from '../../../base/text/formatting.ts';
import { hostRef, msg, shellRef } from '../../../base/text/message.ts';
import { findFile } from '../../../cluster/host-layout.ts';
import { displayPath } from '../../../host/files/unit-directives.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { addsSecret, type OtherReaders, otherReadersOf } from '../../../host/startup/secret-files.ts';
import { type Check, check, mandatory, predictable } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import type { WrittenFileLookup } from './copied-files.ts';

const OWN_FILE = '/etc/weave.env';

const ADVICE = msg`Give weave a file of its own on every host, which restarts nothing: create ${OWN_FILE} with mode 600, move any password there, add EnvironmentFile=${OWN_FILE} to [Service] of its unit, and run ${shellRef('systemctl daemon-reload')}.`;

function describeReaders(readers: OtherReaders): string {
  if (readers.kind === 'units') return `which is also read by ${listNames(readers.units)}`;
  return readers.kind === 'logins'
    ? 'whose variables every login gets'
    : 'which has variables of other programs';
}

/**
 * Returns the checks that a write gives a secret only to a file that is weave's alone. A person may trust another unit
 * or program with it, but not every login.
 */
export function secretStaysWithWeave(
  id: HostAddress,
  path: string,
  written: WrittenFileLookup,
): readonly Check[] {
  const keepsFrom = (checkId: string, kinds: readonly OtherReaders['kind'][]): Check => ({
    ...predictable(
      check(checkId, msg`A secret goes only into a file of weave's own on ${hostRef(id)}`, (context) => {
        const { facts } = lookUpHost(context, id);
        const file = findFile(facts, path);
        const readers = facts && file && otherReadersOf(facts, file);
        if (!readers || !kinds.includes(readers.kind)) return null;
        const text = written(context)?.text.reveal();
        if (text === undefined || !addsSecret(facts, file, text)) return null;
        return mergeIssues([
          msg`On ${hostRef(id)}, a secret would go into ${displayPath(file.path)}, ${describeReaders(readers)}.`,
          ADVICE,
        ]);
      }),
    ),
    isQuiet: true,
  });
  return [
    mandatory(keepsFrom('secret-no-login', ['logins'])),
    keepsFrom('secret-alone', ['units', 'programs']),
  ];
}
