import { listHosts } from '../../../base/text/formatting.ts';
import { hostRef, msg, shellRef } from '../../../base/text/message.ts';
import type { Secret } from '../../../base/text/secret.ts';
import { containerLaunch } from '../../../cluster/adoption.ts';
import { leavesUnencrypted } from '../../../cluster/encryption.ts';
import { hostPart, isIpv4Range, rangesOverlap } from '../../../host/address.ts';
import { knownValue } from '../../../host/facts/known.ts';
import type { HostFacts } from '../../../host/host-facts.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { assignPassword, factsAfterEdit, nextPassword } from '../../../host/startup/settings-edit.ts';
import { launchOption, passwordOptionVariable } from '../../../host/startup/startup.ts';
import type { Connection } from '../../../weave/peer-report.ts';
import { type Check, type CheckContext, check, checkOn, mandatoryCheckOn, readsOn } from '../check.ts';
import { checkFactsOfEach, hostsWhere, lookUpHost } from '../host-lookup.ts';
import { mergeIssues } from '../merge-results.ts';
import { trustedSubnets } from '../network/fastdp.ts';
import { checkAllReports } from '../reports.ts';
import { inconclusive, warn } from '../result.ts';

// Checks for a change of the password. They compare passwords in memory, and never put one into a result.

/** Returns the password that all peers get: null for none, undefined if it is not known yet. */
export type PasswordLookup = (context: CheckContext) => Secret | null | undefined;

/** Checks that weave on every host would get exactly the wanted password, once its environment files are edited. */
export const passwordReachesWeave = (ids: readonly HostAddress[], wanted: PasswordLookup): Check =>
  mandatoryCheckOn(ids, 'password-passed', 'Weave takes its password from an environment file', (context) => {
    const password = wanted(context);
    if (password === undefined) return null;
    // `nextPassword` is the password of weave's next start: empty for none, and null if it is not known.
    const passwordAfter = (facts: HostFacts) => nextPassword(factsAfterEdit(facts, assignPassword(password)));
    const unaffected = hostsWhere(
      context,
      ids,
      (facts) => passwordAfter(facts) !== (password?.reveal() ?? ''),
    );
    if (unaffected.length === 0) return null;
    const advice = msg`By hand on each, take --password and WEAVE_PASSWORD out of the unit, put WEAVE_PASSWORD into its environment file, and run ${shellRef('systemctl daemon-reload')}.`;
    return msg`Weave on ${listHosts(unaffected)} would not get the change: its unit sets or passes the password itself. ${advice}`;
  });

/** Warns that anybody can join the network once the password is removed. Passes if no peer encrypts now. */
export const warnOfOpenNetwork = (ids: readonly HostAddress[]): Check =>
  check('stays-closed', 'No peer loses its encryption', (context) => {
    if (!ids.some((id) => lookUpHost(context, id).report?.encryption)) return null;
    return warn(
      'Without a password, anybody who reaches the port of weave can join the network and read its traffic.',
    );
  });

/** Warns of units that show the password to other users, and of options that exempt links from encryption. */
export const warnOfWeakEncryption = (ids: readonly HostAddress[]): Check =>
  checkOn(ids, 'password-effective', 'The password stays secret, and covers all links', (context) => {
    const exposing = listHosts(hostsWhere(context, ids, passwordOptionVariable));
    const trusting = listHosts(hostsWhere(context, ids, (facts) => launchOption(facts, 'trusted-subnets')));
    return mergeIssues([
      exposing
        ? warn(
            msg`The unit on ${exposing} passes the password by --password, so every user there can see it while weave starts.`,
          )
        : null,
      trusting ? warn(msg`Links within --trusted-subnets stay unencrypted on ${trusting}.`) : null,
    ]);
  });

/** Checks that weave runs on every host with the password of its files, byte for byte. */
export const passwordInUse = (ids: readonly HostAddress[]): Check =>
  checkOn(readsOn(ids, 'launch'), 'password-in-use', 'Weave runs with the password of its files', (context) =>
    checkFactsOfEach(context, ids, (facts, id) => {
      const running = containerLaunch(facts);
      const next = nextPassword(facts);
      if (running === null || next === null)
        return inconclusive(msg`The password that weave runs with on ${hostRef(id)} is not known.`);
      if ((running.environment.get('WEAVE_PASSWORD') ?? '') === next) return null;
      return msg`Weave on ${hostRef(id)} runs with another password than its files have.`;
    }),
  );

/** Whether a link should be encrypted, and isn't. Weave doesn't encrypt links within the `trusted` subnets. */
const lacksEncryption = ({ state, info, address }: Connection, trusted: readonly string[]): boolean => {
  if (state !== 'established' || info.startsWith('encrypted')) return false;
  // A subnet that is no IPv4 range can't be compared here, so it may contain any address.
  const mayBeTrusted = trusted.some(
    (subnet) => !isIpv4Range(subnet) || rangesOverlap(hostPart(address), subnet),
  );
  return !mayBeTrusted;
};

/**
 * Checks that encryption is on, or off, on all peers. If it is on, each link outside of --trusted-subnets
 * must be encrypted.
 */
export const linksEncrypted = (ids: readonly HostAddress[], shouldEncrypt: boolean): Check =>
  check('links-encrypted', shouldEncrypt ? 'The links are encrypted' : 'Encryption is off', (context) =>
    checkAllReports(context, ids, (reports) => {
      const wrong = reports.filter(({ id, report }) => {
        const { facts } = lookUpHost(context, id);
        const trusted = trustedSubnets(facts);
        if (report.encryption !== shouldEncrypt) return true;
        if (shouldEncrypt && [...(knownValue(facts?.ipsec)?.values() ?? [])].some(leavesUnencrypted))
          return true;
        return shouldEncrypt && report.connections.some((connection) => lacksEncryption(connection, trusted));
      });
      if (wrong.length === 0) return null;
      return msg`Weave on ${listHosts(wrong)} ${shouldEncrypt ? 'has links that are not encrypted' : 'still encrypts'}.`;
    }),
  );
