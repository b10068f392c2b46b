import { type Container, inWeaveDns } from '../../scripts/lab/containers.ts';
import type { Host } from '../../scripts/lab/host.ts';
import { webImage } from '../../scripts/lab/template.ts';
import { fileOf } from '../../scripts/lab/weave.ts';

export const REQUIRES_WEAVE = ['Requires=weave.service', 'After=weave.service'];

/** Writes units, each given as its lines after `[Unit]`. */
export async function writeUnits(
  host: Host,
  units: Readonly<Record<string, readonly string[]>>,
): Promise<void> {
  for (const [name, lines] of Object.entries(units))
    await host.write(
      `/etc/systemd/system/${name}`,
      fileOf(['[Unit]', ...lines, '[Install]', 'WantedBy=multi-user.target']),
    );
  await host.run('systemctl daemon-reload');
}

/** The section of a service that keeps a new container in the foreground, through weave's proxy. */
export const runsContainer = (
  name: string,
  { hostName = name, options = '', command = '' } = {},
): readonly string[] => [
  '[Service]',
  `ExecStartPre=-/usr/bin/docker rm -f ${name}`,
  `ExecStart=/usr/bin/docker -H unix:///var/run/weave/weave.sock run --name ${name} --stop-signal KILL -h ${inWeaveDns(hostName)} ${options} ${webImage} ${command}`,
  `ExecStop=/usr/bin/docker stop ${name}`,
];

/** Starts a container by an enabled unit of its name. That has no `Restart=`, so it stays down once weave has stopped. */
export async function startByUnit(host: Host, name: string): Promise<Container> {
  await writeUnits(host, { [`${name}.service`]: [...REQUIRES_WEAVE, ...runsContainer(name)] });
  await host.run(`systemctl enable --now ${name}`);
  return { host, name };
}
