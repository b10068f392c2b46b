import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../../weave/settings.ts';
import type { Docker } from '../facts/docker.ts';
import { withoutVariable, withVariable } from '../files/environment-edit.ts';
import { listValue } from '../files/environment-file.ts';
import type { HostFacts } from '../host-facts.ts';
import { isOlderVersion } from '../release.ts';
import { analyzeStartup, launchOption, launchVariable } from './startup.ts';

// Docker refuses a client whose API version is outside its range. Weave has two such clients: the `weave` script, and
// the proxy in weave's container. DOCKER_API_VERSION sets the version of the script, and reaches the proxy only if
// WEAVE_DOCKER_ARGS passes it on. The setting belongs to a host's Docker, so it is neither compared nor copied.

/** The API version that weave speaks since `NEWER_API_SINCE`, if nothing is set. */
export const DEFAULT_API = '1.24';

const API_OPTION = /(?:^|\s+)(?:-e|--env)\s+DOCKER_API_VERSION(?:=\S*)?(?=\s|$)/g;

/** Returns a value of WEAVE_DOCKER_ARGS that passes this API version on, or none. Its other options stay. */
export const withApiOption = (dockerArgs: string, api: string | null): string =>
  `${dockerArgs.replace(API_OPTION, '')}${api ? ` -e ${API_VARIABLE}=${api}` : ''}`.trim();

/** Returns the Docker of a host; null if it is not known, or is Podman. */
export const dockerOf = ({ docker }: HostFacts): Docker | null =>
  docker.known && docker.value !== 'podman' ? docker.value : null;

export const isTooNew = (api: string, { newestApi }: Docker): boolean =>
  newestApi !== undefined && isOlderVersion(newestApi, api);

/** Returns the API version that must be set for this Docker; null if it takes weave's own. */
export const neededApi = ({ oldestApi }: Docker): string | null =>
  isOlderVersion(DEFAULT_API, oldestApi) ? oldestApi : null;

/** Returns the API versions that weave's clients will speak on a host. */
export const spokenApis = (facts: HostFacts): readonly string[] => {
  const scriptApi = launchVariable(facts, API_VARIABLE) ?? DEFAULT_API;
  const hasProxy = launchOption(facts, 'proxy') !== 'false';
  return hasProxy && !facts.start.isApiPassed ? [scriptApi, DEFAULT_API] : [scriptApi];
};

/** Returns a key that is the same for hosts that set the API version alike. */
export const apiSettingKey = (facts: HostFacts): string =>
  `${launchVariable(facts, API_VARIABLE)} ${facts.start.isApiPassed}`;

/** Returns the API version for the new files of a host: its own if its Docker takes that, else the one that is needed. */
export const apiFor = (facts: HostFacts): string | null => {
  const own = launchVariable(facts, API_VARIABLE);
  const docker = dockerOf(facts);
  if (docker === null) return own;
  const isAccepted = own !== null && !isOlderVersion(own, docker.oldestApi) && !isTooNew(own, docker);
  return isAccepted ? own : neededApi(docker);
};

const assign = (text: string, name: string, value: string | null): string => {
  if (listValue(text, name) === (value ?? '')) return text;
  return value ? withVariable(text, name, value) : withoutVariable(text, name);
};

/** Returns an environment file in a form that is the same for files that differ only in the API version. */
export const withoutApi = (text: string): string => {
  const dockerArgs = withApiOption(listValue(text, DOCKER_ARGS_VARIABLE), null);
  const rest = withoutVariable(withoutVariable(text, API_VARIABLE), DOCKER_ARGS_VARIABLE).trimEnd();
  return dockerArgs ? withVariable(rest, DOCKER_ARGS_VARIABLE, dockerArgs) : rest;
};

/** One environment file on its way to a host. The facts have their secrets revealed. */
type FileCopy = {
  readonly target: HostFacts;
  /** What the target has in that file now. */
  readonly targetText: string;
  /** The host that the text comes from, and the name of the file there. Null for a text that is made anew. */
  readonly source: { readonly facts: HostFacts; readonly fileName: string } | null;
};

/** An API version, and whether WEAVE_DOCKER_ARGS passes it on. */
type ApiSetting = { readonly api: string | null; readonly isPassed: boolean };

const hasSetting = (facts: HostFacts, { api, isPassed }: ApiSetting): boolean =>
  launchVariable(facts, API_VARIABLE) === api && facts.start.isApiPassed === isPassed;

/** Returns the value of a variable if a host's unit sets it, and no file overrides that. */
const valueInUnit = (facts: HostFacts | undefined, name: string): string => {
  const variable = facts && analyzeStartup(facts).variables.get(name);
  return variable && !variable.file ? variable.value : '';
};

const settingFor = ({ target, source }: FileCopy): ApiSetting => {
  // A file can't unset what the copied unit sets, but it can override it.
  const api = apiFor(target) ?? (valueInUnit(source?.facts, API_VARIABLE) ? DEFAULT_API : null);
  const docker = dockerOf(target);
  const mustBePassed = docker !== null && neededApi(docker) !== null;
  return { api, isPassed: api !== null && (mustBePassed || target.start.isApiPassed) };
};

/** Writes each of the two variables if this file decides it on the source. By default that is the one with the peer list. */
const withSetting = (text: string, { api, isPassed }: ApiSetting, source: FileCopy['source']): string => {
  const belongsHere = (name: string) =>
    source === null ||
    (analyzeStartup(source.facts).variables.get(name)?.file ?? source.facts.file).name === source.fileName;
  const withVersion = belongsHere(API_VARIABLE) ? assign(text, API_VARIABLE, api) : text;
  if (!belongsHere(DOCKER_ARGS_VARIABLE)) return withVersion;
  const inUnit = valueInUnit(source?.facts, DOCKER_ARGS_VARIABLE);
  const copied = listValue(text, DOCKER_ARGS_VARIABLE) || inUnit;
  const dockerArgs = withApiOption(copied, isPassed ? api : null);
  if (dockerArgs === copied) return withVersion;
  return (inUnit ? withVariable : assign)(withVersion, DOCKER_ARGS_VARIABLE, dockerArgs);
};

/** Returns the new text of an environment file, with the API version that suits the Docker of its target. */
export const withApiOfTarget = (text: string, copy: FileCopy): string => {
  const { target, targetText, source } = copy;
  const setting = settingFor(copy);
  if (source ? hasSetting(source.facts, setting) : setting.api === null) return text;
  const fitted = withSetting(text, setting, source);
  // A target that is right already keeps its own place and spelling of the two lines.
  const reliesOnUnit = [API_VARIABLE, DOCKER_ARGS_VARIABLE].some((name) => valueInUnit(target, name));
  const isRight =
    hasSetting(target, setting) && !reliesOnUnit && withoutApi(targetText) === withoutApi(fitted);
  return isRight ? targetText : fitted;
};
