import { clean } from '../base/text/clean.ts';
import { type Known, knownFact, type ProbeFields, parseInteger } from './probe-fields.ts';

/** The ways onto the weave network: weave's Docker API proxy, `weave attach`, or weave's Docker network plugin. */
export const attachMethods = ['proxy', 'attach', 'plugin'] as const;
/** The way in which a container got onto the weave network. */
export type AttachMethod = (typeof attachMethods)[number];

/** A running container on the weave network. */
export type Container = {
  /** The first 12 digits of Docker's id. */
  readonly id: string;
  readonly name: string;
  readonly method: AttachMethod;
  /** The host's end of its link, if that is down or not on the bridge. */
  readonly brokenLink: { readonly name: string; readonly fault: 'down' | 'off-bridge' } | null;
  /** Docker's restart policy, such as `always` or `no`. It is read only for a change. */
  readonly restartPolicy: string | null;
  /** Its addresses on the weave network, each with its prefix length: `10.32.0.7/12`. */
  readonly addresses: readonly string[];
  /** Its names in weaveDNS; null if weave didn't tell, as when it is stopped. */
  readonly dnsNames: readonly string[] | null;
  /** The names that it had. weaveDNS remembers them for half an hour. */
  readonly removedDnsNames: readonly string[];
};

/** A name in weaveDNS for an address that is not on the host that has added it. `owner` is a container's id, or `weave:extern`. */
export type ForeignName = { readonly owner: string; readonly address: string; readonly name: string };

/** The containers of one host. */
export type HostContainers = {
  readonly attached: readonly Container[];
  /** How many more are attached than the host has listed. */
  readonly unlisted?: number;
  /** Running containers that have lost their link, although weave still has an address for them. */
  readonly detached: readonly Pick<Container, 'id' | 'name' | 'addresses'>[];
  /** The ids of all running containers that are not on the weave network. */
  readonly otherIds: readonly string[];
  /** Those of `otherIds` for which weave still has an address, but which are not `detached`: they are just stopping. */
  readonly stoppingIds?: readonly string[];
  /** The ids of the containers that exist, but don't run. They are read only for a change. */
  readonly stoppedIds: readonly string[];
  readonly foreignNames?: readonly ForeignName[];
  /** The addresses that the host itself has on the weave network. */
  readonly exposed?: readonly string[];
};

const isId = (word: string): boolean => /^[0-9a-f]{12}$/.test(word);
/** Returns the name if it is one that Docker allows, and else the id. Advice names containers in commands that people paste. */
const safeName = (name: string, id: string): string => (/^\w[\w.-]{0,199}$/.test(name) ? name : id);
const splitList = (list: string): readonly string[] => (list === '-' ? [] : list.split(',', 50));
const readAddresses = (list: string): readonly string[] =>
  splitList(list).filter((one) => /^\d{1,3}(?:\.\d{1,3}){3}\/\d{1,2}$/.test(one));
const readNames = (list: string): readonly string[] => splitList(list).map((name) => clean(name, 253));

const readContainer = (line: string): Container | readonly [] => {
  const [id = '', name = '', way, link = '', policy = '', addresses = '-', names = '?', removed = '-'] =
    line.split(' ');
  const method = attachMethods.find((one) => one === way);
  if (!isId(id) || method === undefined) return [];
  const [, fault, linkName] = /^(down|off-bridge):(vethw\w{1,10})$/.exec(link) ?? [];
  return {
    id,
    name: safeName(name, id),
    method,
    brokenLink: linkName ? { name: linkName, fault: fault === 'down' ? fault : 'off-bridge' } : null,
    restartPolicy: /^[a-z-]{2,20}$/.test(policy) ? policy : null,
    addresses: readAddresses(addresses),
    dnsNames: names === '?' ? null : readNames(names),
    removedDnsNames: readNames(removed),
  };
};

/** Reads the containers from the probe's output; undefined for an older snapshot, which has none. */
export const readContainers = (fields: ProbeFields): Known<HostContainers> | undefined => {
  // A list that lacks some containers must not pass for the whole one.
  if (fields.all('timed-out').includes('docker')) return fields.unknown('containers');
  if (fields.first('containers-known') !== 'yes')
    return fields.why('containers') === undefined ? undefined : fields.unknown('containers');
  const ids = (field: string) => (fields.first(field) ?? '').split(' ').filter(isId);
  const isConfirmed = (id: string) => fields.all('unlinked-confirmed').some((whole) => whole.startsWith(id));
  const unlinked = fields.all('unlinked-container').flatMap((line) => {
    const [id = '', name = '', addresses = '-'] = line.split(' ');
    return isId(id) ? { id, name: safeName(name, id), addresses: readAddresses(addresses) } : [];
  });
  const foreignNames = fields
    .all('foreign-name')
    .toSorted()
    .flatMap((line) => {
      const [, owner, address, name] = /^([\w:.-]{1,80}) ([\d.]{7,15}) (\S+)$/.exec(line) ?? [];
      return owner && address && name ? { owner, address, name: clean(name, 253) } : [];
    });
  const exposed = fields.first('exposed');
  return knownFact({
    attached: fields.all('attached-container').flatMap(readContainer),
    unlisted: parseInteger(fields.first('unlisted-containers')) ?? undefined,
    detached: unlinked.filter(({ id }) => isConfirmed(id)),
    stoppingIds: unlinked.flatMap(({ id }) => (isConfirmed(id) ? [] : id)),
    otherIds: ids('other-containers'),
    stoppedIds: ids('stopped-containers'),
    ...(foreignNames.length > 0 && { foreignNames }),
    ...(exposed && { exposed: readAddresses(exposed) }),
  });
};

/**
 * Returns the command that mends the broken link of a container; none if it works. A container of weave's Docker plugin
 * is restarted instead, because after a reset its old address may belong to another container.
 */
export const relinkCommands = ({ name, method, brokenLink }: Container): readonly string[] => {
  if (brokenLink === null) return [];
  return method === 'plugin' && brokenLink.fault === 'off-bridge'
    ? [`docker restart ${name}`]
    : [`ip link set ${brokenLink.name} master weave up`];
};

/** Parses `ID NAME METHOD ADDRESS,...`, as a change saves a container. A lock record is remote text, too. */
export const parseSavedContainer = (line: string): Container | readonly [] => {
  const [id, name, method, addresses] = line.split(' ');
  return readContainer([id, name, method, '?', '?', addresses].join(' '));
};

/** Returns the number of a host's containers on the weave network. */
export const countContainers = ({ attached, unlisted = 0 }: HostContainers): number =>
  attached.length + unlisted;
