import { readContainers } from '../containers.ts';
import {
  allOf,
  columns,
  drop,
  eachInList,
  eachWord,
  foreignAddress,
  keep,
  pseudonym,
  type WordDisguise,
} from './disguise.ts';
import { container } from './docker.ts';
import { defineFact } from './fact.ts';
import { knownFact, UNREPORTED, unknownFact } from './known.ts';

/** The words of the probe about how a container is attached and restarted. */
const STATE_WORD =
  /^(?:proxy|attach|plugin|sidecar|ok|no|always|unless-stopped|on-failure|running|starting|created|stopped|stale-socket|no-network|no-data|(?:down|off-bridge):vethw\w{1,10})$/;

const BEFORE_WEAVE_DOMAIN = /^.*?(?=(?:\.weave\.local)?$)/s;

const id: WordDisguise = (word, { containerId }) => containerId(word);
const owner: WordDisguise = (word, { containerId }) => (word.startsWith('weave:') ? word : containerId(word));
const state: WordDisguise = (word) => (STATE_WORD.test(word) ? word : '?');
const addresses = eachInList(foreignAddress);
const names = eachInList((word, { alias }) => word.replace(BEFORE_WEAVE_DOMAIN, alias));

export const containers = defineFact({
  subject: 'containers',
  readWhen: 'always',
  fields: {
    ...allOf('containers containers-known unlisted-containers bridge-unfiltered', keep),
    // Id, name, attach method, link state, restart policy, addresses, DNS names, removed DNS names.
    'attached-container': columns(id, pseudonym, state, state, state, addresses, names, names),
    'unlinked-container': columns(id, pseudonym, addresses),
    'unattached-container': columns(id, pseudonym, state),
    'failed-container': columns(id, state),
    'docker-fault': columns(state, () => 'weave'),
    'foreign-name': columns(owner, addresses, names),
    exposed: columns(addresses),
    ...allOf(
      'new-containers unallocated-containers unlinked-confirmed possible-sidecar other-containers stopped-containers stopped-proxy-containers reset-proof-containers',
      eachWord(id),
    ),
    ...allOf(
      'name-servers host-name exposed-names unlisted-names weave-dns dns-listeners dns-upstream',
      drop,
    ),
    ...allOf('dns-entries dns-entry host-name-removed odd-dns-entry masquerades-known masquerades', drop),
  },
  example: ['containers-known yes'],
  read: readContainers,
  program: 'docker',
  restsOn: container,
});

/** That weave has told the names and addresses of the containers, which are listed with those. */
export const containerNames = defineFact<true>({
  subject: 'names',
  readWhen: 'weave-runs',
  fields: { names: drop },
  example: [],
  read: () => unknownFact("weave's control port did not answer", 'failed'),
  ifSilent: () => knownFact(true),
});

/** That the name servers, host names, sidecars and failed starts were read, which are listed with the containers. */
export const containerDetails = defineFact<true>({
  subject: 'details',
  readWhen: 'always',
  fields: { 'container-details': drop },
  example: [],
  read: () => UNREPORTED,
  ifSilent: () => knownFact(true),
});
