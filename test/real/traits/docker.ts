import type { Host } from '../../../scripts/lab/host.ts';
import { systemOf, type Version } from '../../../scripts/lab/releases.ts';
import { importWebImage } from '../../../scripts/lab/template.ts';
import type { Layout } from '../layout.ts';
import type { Trait } from '../trait.ts';

const OLDEST_API = '1.44';

/** Gives a host's Docker the two defaults by which Docker 29 differs for weave: its image store, and its oldest API. */
export const imitateDocker29 = async (host: Host, version: Version): Promise<void> => {
  await host.write('/etc/docker/daemon.json', '{"features": {"containerd-snapshotter": true}}\n');
  await host.write(
    '/etc/systemd/system/docker.service.d/api.conf',
    `[Service]\nEnvironment=DOCKER_MIN_API_VERSION=${OLDEST_API}\n`,
  );
  await host.run(`
    systemctl daemon-reload
    systemctl restart docker
    docker info | grep -q io.containerd.snapshotter
    [ "$(docker version -f '{{.Server.MinAPIVersion}}')" = ${OLDEST_API} ]`);
  host.variables = [`DOCKER_API_VERSION=${OLDEST_API}`];
  await host.loadImages(version);
  await importWebImage(host);
};

/** Only the usual system of the fork has a Docker that is new enough, and no older weave speaks that API. */
const hasNewDocker = (layout: Layout) => systemOf(layout) === 'debian-13';

/** Which hosts have a Docker that behaves like Docker 29. */
export const docker: Trait = {
  usual: {},
  '29-on-new-host': {
    fits: hasNewDocker,
    prepare: async (host, { newHost, layout }) => host === newHost && imitateDocker29(host, layout.version),
  },
  '29-everywhere': {
    fits: (layout) => hasNewDocker(layout) && layout.startup.environmentFile !== null,
    layout: {
      moreVariables: [
        `DOCKER_API_VERSION=${OLDEST_API}`,
        `WEAVE_DOCKER_ARGS="-e DOCKER_API_VERSION=${OLDEST_API}"`,
      ],
    },
    prepare: (host, { layout }) => imitateDocker29(host, layout.version),
  },
};
