import { clean } from '../../base/text/clean.ts';
import { tryParseJson } from '../../base/text/json.ts';
import { isIpv4Range } from '../address.ts';
import { type ProbeFields, parseYesNo } from '../probe-fields.ts';
import { allOf, drop, keep } from './disguise.ts';
import { defineFact, readFact } from './fact.ts';
import { type Known, knownFact, knownIfParsed, unknownFact } from './known.ts';

/** The state of weave's container, from `docker inspect weave`. */
export type ContainerFacts = {
  /** Docker's word, such as `running` or `exited`; `absent` without a container. */
  readonly status: string;
  readonly exitCode: number | null;
  readonly restartPolicy: string | null;
  /** When it was last started, in Docker's words. */
  readonly startedAt?: string;
};

/** The version of a Docker daemon, and the API versions that it accepts. */
export type Docker = { readonly version: string; readonly oldestApi: string; readonly newestApi?: string };

const NO_CONTAINER = unknownFact("weave's container was not found", 'unsupported');

/** Reads `{{json .State}} {{json .HostConfig.RestartPolicy}}` of `docker inspect`. */
function readContainer(fields: ProbeFields): Known<ContainerFacts> {
  const line = fields.first('container');
  if (line === undefined) {
    if (fields.first('container-absent') === 'yes')
      return knownFact({ status: 'absent', exitCode: null, restartPolicy: null });
    const why = fields.unknown('container');
    // Kubernetes needs no Docker.
    return fields.all('platform').includes('kubernetes') ? { ...why, ...NO_CONTAINER } : why;
  }
  // The line has two JSON values with a space between them. They are parsed as one array.
  const json = tryParseJson(`[${line.replace(/\} (\{|null)/, '},$1')}]`);
  if (!Array.isArray(json)) return unknownFact('docker inspect did not print JSON');
  const [state, policy] = json;
  if (typeof state?.Status !== 'string') return unknownFact('docker inspect did not say a status');
  return knownFact({
    status: clean(state.Status, 40),
    exitCode: typeof state.ExitCode === 'number' ? state.ExitCode : null,
    restartPolicy: typeof policy?.Name === 'string' ? clean(policy.Name, 40) : null,
    ...(typeof state.StartedAt === 'string' && { startedAt: clean(state.StartedAt, 40) }),
  });
}

export const container = defineFact({
  subject: 'docker',
  readWhen: 'always',
  fields: allOf('container container-absent', keep),
  example: ['container {"Status":"running","ExitCode":0} {"Name":"no"}'],
  read: readContainer,
  program: 'docker',
});

/** Returns why a fact is missing that the probe reads only beside weave's container; null if that is no excuse. */
export function whyNoContainer(fields: ProbeFields): Known<never> | null {
  const state = readFact(container, fields);
  if (state.known) return state.value.status === 'running' ? null : NO_CONTAINER;
  return fields.hasTimedOut('docker') ? { ...state, cause: 'timeout' } : state;
}

export const docker = defineFact<Docker | 'podman'>({
  subject: 'docker',
  readWhen: 'always',
  fields: allOf('docker podman', keep),
  example: ['docker 20.10.24 1.12 1.41'],
  read: (fields) => {
    if (fields.first('podman')) return knownFact('podman');
    const [, version, oldestApi, newestApi] =
      /^(\S{1,40}) (\d\.\d{1,3})(?: (\d\.\d{1,3}))?$/.exec(fields.first('docker') ?? '') ?? [];
    return knownIfParsed(version && oldestApi ? { version: clean(version), oldestApi, newestApi } : null);
  },
  restsOn: container,
});

/** Whether an earlier weave has left its container and its data volume. A change always reads that. */
export const leftovers = defineFact({
  subject: 'docker',
  readWhen: 'weave-stopped',
  fields: allOf('left-volume left-container', keep),
  example: ['left-container yes', 'left-volume yes'],
  read: (fields) => {
    const hasContainer = parseYesNo(fields.first('left-container'));
    const volume = parseYesNo(fields.first('left-volume'));
    return knownIfParsed(
      hasContainer === null || volume === null ? null : { container: hasContainer, volume },
    );
  },
  restsOn: container,
});

/** The subnet of Docker's network `weave`; null if the host has none of weave's plugin. */
export const pluginSubnet = defineFact<string | null>({
  subject: 'docker',
  readWhen: 'always',
  fields: { 'plugin-subnet': drop },
  example: [],
  read: (fields) => knownFact(fields.all('plugin-subnet').find(isIpv4Range) ?? null),
  ifSilent: () => knownFact(null),
  restsOn: container,
});
