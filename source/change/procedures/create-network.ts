import { listHosts, listNames } from '../../base/text/formatting.ts';
import { hostRef, msg } from '../../base/text/message.ts';
import { rangesOverlap } from '../../host/address.ts';
import { withLaunchOption, withVariable } from '../../host/files/environment-edit.ts';
import { listValue } from '../../host/files/environment-file.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { BY_SCRIPT } from '../../host/startup/container-launch.ts';
import { nextPassword } from '../../host/startup/settings-edit.ts';
import { analyzeStartup, launchOption } from '../../host/startup/startup.ts';
import {
  type Check,
  type CheckContext,
  check,
  mandatoryCheck,
  mergeIssues,
  withReads,
} from '../checks/check.ts';
import { hostWithMostSettings } from '../checks/config/copied-files.ts';
import { linksEncrypted } from '../checks/config/password.ts';
import { checkFactsOfEach, hostsWhere, lookUpHost, readableHosts } from '../checks/host-lookup.ts';
import { reportsCheck } from '../checks/reports.ts';
import type { NetworkChoice } from './params/create.ts';
import { warnOfShortPassword, warnOfSubstitute } from './params/password.ts';

/** Returns the parts of `create` that deal with the IP range and the encryption of the new cluster. */
export const networkParts = (ids: readonly HostAddress[], { range, password }: NetworkChoice) => {
  const model = (context: CheckContext) =>
    lookUpHost(context, hostWithMostSettings(context, ids) ?? ids[0] ?? '').facts;

  const rangeIsFree = (chosen: string): Check =>
    check('range-free', 'No route overlaps the IP range', (context) =>
      checkFactsOfEach(context, readableHosts(context, ids), ({ routes }, id) => {
        const taken = routes.known ? routes.value.filter((route) => rangesOverlap(route, chosen)) : [];
        if (taken.length === 0) return null;
        return msg`The route to ${listNames(taken)} on ${hostRef(id)} overlaps ${chosen}. Choose another --range.`;
      }),
    );
  const noConflict = mandatoryCheck(
    'not-set-already',
    'The hosts set no other range or password',
    (context) => {
      const ranged = range
        ? hostsWhere(context, ids, (facts) => (launchOption(facts, 'ipalloc-range') ?? range) !== range)
        : [];
      // After a resume, a password in the files is that of this change.
      const withPassword = password?.secret ? hostsWhere(context, ids, nextPassword) : [];
      return mergeIssues([
        ranged.length === 0
          ? null
          : msg`The files on ${listHosts(ranged)} set another IP range. Take it out there, or leave out --range.`,
        withPassword.length === 0
          ? null
          : msg`The files on ${listHosts(withPassword)} set a password already. Take it out there, or create the cluster without a new one.`,
      ]);
    },
  );
  return {
    /** Returns the lines of the plan that state range and encryption. */
    describe: (context: CheckContext): readonly string[] => {
      const facts = model(context);
      const encryption = password
        ? `on, with ${password.isChosen ? 'your' : 'a generated'} password`
        : nextPassword(facts)
          ? "on, with the password in the hosts' files"
          : 'off';
      return [
        `IP range: ${range ?? launchOption(facts, 'ipalloc-range') ?? BY_SCRIPT['ipalloc-range']}. It can't be changed later.`,
        `Encryption: ${encryption}. To change it later, all peers must restart together.`,
      ];
    },
    /** What the record says of the choices. */
    afterwards:
      [
        range && `The IP range is ${range}.`,
        password && 'Traffic is encrypted. The password is only in the environment file of each peer.',
      ]
        .filter(Boolean)
        .join(' ') || undefined,
    /** Returns the checks of the pre-check, adapted to the chosen range and password. */
    preconditions: (usual: readonly Check[]): readonly Check[] => [
      ...usual.map((one) =>
        range && one.id === 'range-free' ? { ...one, run: rangeIsFree(range).run } : one,
      ),
      ...(range || password ? [withReads(ids, noConflict)] : []),
      ...(password
        ? [
            warnOfShortPassword(password),
            warnOfSubstitute(password, (context) => Boolean(nextPassword(model(context)))),
          ]
        : []),
    ],
    /** Returns the text of an environment file with the chosen range and password; null if they can't be written. */
    edit: (text: string, context: CheckContext): string | null => {
      const facts = model(context);
      // An option that came from PEERS is the one that this change has written there.
      const isInUnit =
        facts &&
        analyzeStartup(facts).options.some(
          ({ option, holder }) => option === 'ipalloc-range' && holder !== 'PEERS',
        );
      const ranged = range && !isInUnit ? withLaunchOption(text, 'PEERS', 'ipalloc-range', range) : text;
      if (!password || ranged === null || listValue(ranged, 'WEAVE_PASSWORD') !== '') return ranged;
      const secret = password.secret?.reveal() ?? (nextPassword(facts) || password.substitute?.reveal());
      return secret ? withVariable(ranged, 'WEAVE_PASSWORD', secret) : null;
    },
    /** The checks that the started peers run with what was chosen. They come before the prime, which fixes the range. */
    results: [
      ...(range ? [runsWithRange(ids, range)] : []),
      ...(password ? [linksEncrypted(ids, true)] : []),
    ],
  };
};

/** Checks that the peers that answer run with this IP range. */
const runsWithRange = (ids: readonly HostAddress[], range: string): Check =>
  reportsCheck(ids, 'chosen-range', `The IP range is ${range}`, (reports) => {
    const others = reports.filter(({ report }) => report.ipam?.range !== range);
    if (others.length === 0) return null;
    return msg`Weave on ${listHosts(others)} runs with another IP range than ${range}.`;
  });
