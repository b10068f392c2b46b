import { procedures } from '../../../source/change/procedures/index.ts';
import { hostPaths } from '../../../source/demo/machine/files.ts';
import type { Wish } from '../changes.ts';
import type { Site } from '../person.ts';
import { formerAddress } from '../world/addresses.ts';
import { addressOf } from '../world/host.ts';
import type { Offer } from './advice.ts';

/** What an operator knows of the hosts besides the screen, as from the data centre. */
export class Truth {
  readonly #site: Site;

  constructor(site: Site) {
    this.#site = site;
  }

  /** Whether weave will never run again under this address or peer name: its host is dead for good, has lost its data, or has weave stopped and disabled. */
  staysOff = (word: string): boolean => {
    const { hosts } = this.#site;
    const host = hosts.find(
      ({ address, peerNames }) =>
        formerAddress(address) === formerAddress(addressOf(hosts, word)) || peerNames.has(word),
    );
    if (host === undefined) return false;
    const isOldName = host.peerNames.has(word) && host.machine.host.weaver?.name !== word;
    const { enabled, host: machine } = host.machine;
    const isKeptOff = machine.volume === null || (machine.up && !enabled);
    return host.isDead || isOldName || (host.weaver === null && isKeptOff);
  };

  /** For how long no reboot or partition has been under way. */
  calmFor = (): number => this.#site.world.now - this.#site.calmAt();

  isFaultPassing = (): boolean => this.calmFor() < 0;

  /** A text that changes whenever a change or a fault has done something. */
  fingerprint = (): string =>
    JSON.stringify([
      this.isFaultPassing(),
      this.calmFor() > 70_000,
      this.#site.hosts.map(({ environmentFile, machine, weaver }) => [
        environmentFile,
        machine.host.up,
        machine.enabled,
        machine.files.read(`${hostPaths.stateDir}/reclaimed`),
        weaver?.options,
        machine.host.volume !== null,
        weaver?.ring.tokens.map(({ owner }) => owner),
      ]),
    ]);

  /** Returns what the operator means by an offer. A change that is run again gets its earlier arguments. */
  wishFor(given: Offer | Wish): Wish {
    const { hosts, history } = this.#site;
    const offer = { ...given, target: given.target && addressOf(hosts, given.target) };
    const { command, effect, scope } = procedures[offer.kind];
    if ('isDoneOn' in offer || 'joining' in offer) return offer;
    const earlier = [...history.wishes.values()].find(({ kind }) => kind === offer.kind);
    if (scope === 'cluster' && earlier && !('hasOption' in offer))
      return { ...earlier, ...(offer.args?.host !== undefined && { args: offer.args }) };
    const named = hosts.find(({ peerNames }) => peerNames.has(offer.target ?? ''));
    const [target = '', ...more] = [offer.target ?? '', ...(offer.newHosts ?? [])].map((word) =>
      addressOf(hosts, word),
    );
    if (command === 'prime') return { ...offer, mayRest: true };
    if (command === 'add') return { ...offer, joining: [target, ...more] };
    if (command === 'replace')
      return { ...offer, joining: more, leaving: more.includes(target) ? [] : [target] };
    return effect === 'removes' && !named ? { ...offer, leaving: [target] } : offer;
  }
}
