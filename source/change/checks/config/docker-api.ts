import { listHosts } from '../../../base/text/formatting.ts';
import { type Message, msg } from '../../../base/text/message.ts';
import type { HostAddress } from '../../../host/inventory.ts';
import { apiFor, DEFAULT_API, dockerOf, neededApi } from '../../../host/startup/docker-api.ts';
import { API_VARIABLE, DOCKER_ARGS_VARIABLE } from '../../../weave/settings.ts';
import type { CheckContext } from '../check.ts';
import { lookUpHost } from '../host-lookup.ts';

/** Returns the lines of a plan that say which of these new hosts get an API version for their Docker. */
export const describeApiVersions = (
  context: CheckContext,
  ids: readonly HostAddress[],
): readonly Message[] => {
  const hostsByApi = Map.groupBy(ids, (id) => {
    const { facts } = lookUpHost(context, id);
    const docker = facts && dockerOf(facts);
    return facts && docker && neededApi(docker) && apiFor(facts);
  });
  return [...hostsByApi].flatMap(([api, hosts]) =>
    api
      ? msg`Docker on ${listHosts(hosts)} refuses weave's API version ${DEFAULT_API}. The settings there get ${API_VARIABLE}=${api}, and ${DOCKER_ARGS_VARIABLE} passes it on.`
      : [],
  );
};
