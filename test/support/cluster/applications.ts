import { readApplicationFacts } from '../../../source/host/applications/application-facts.ts';
import { ProbeFields } from '../../../source/host/probe-fields.ts';
import { container } from './containers.ts';

// Builds what the probe prints about applications. Times are in seconds from the stop of weave.

export const timeAt = (seconds: number): number => Date.UTC(2027, 0, 1, 12) + seconds * 1000;
export const isoAt = (seconds: number): string => new Date(timeAt(seconds)).toISOString();
export const stampAt = (seconds: number): string =>
  `Fri ${isoAt(seconds).slice(0, 19).replace('T', ' ')} UTC`;

export const STOPPED = 'ActiveState=inactive;SubState=dead';
export const FAILED = 'ActiveState=failed;SubState=failed;Result=exit-code;ExecMainStatus=3';

/** A unit that has run for an hour. Later properties win. */
export const unit = (name: string, ...properties: readonly string[]): string =>
  [
    `related-unit Id=${name};LoadState=loaded;ActiveState=active;SubState=running;ActiveEnterTimestamp=${stampAt(-3600)}`,
    ...properties,
  ].join(';');

/** What Docker reports as the end of a container that has never ended. */
export const NEVER = (Date.parse('0001-01-01T00:00:00Z') - timeAt(0)) / 1000;

/** A container that has run for an hour. `checks` are the times of its health checks, negative if one has failed. */
export const state = (
  name: string,
  {
    id = container(name).id,
    owner = '-',
    status = 'running 0',
    restarts = 0,
    started = -3600,
    ended = -3600,
    health = 'none',
    checks = [] as number[],
    image = name,
    policy = 'no',
    interval = 0,
    service = '/',
  } = {},
): string =>
  [
    `container-state ${owner} ${id} /${name} ${status} ${restarts} ${isoAt(started)} ${isoAt(ended)} ${health}`,
    ...checks.map((at) => `${at < 0 ? 1 : 0},"${isoAt(Math.abs(at))}"`),
  ]
    .join(' ')
    .concat(`\ncontainer-traits ${id} ${image} ${policy} ${interval * 1e9} ${service}`);

/** The event of a container's end. */
export const exitEvent = (name: string, code: number, at: number, image = name): string =>
  `container-exit ${container(name).id} ${code} ${timeAt(at) / 1000} ${name} ${image}`;

export const applicationsOf = (...lines: readonly string[]) =>
  readApplicationFacts(
    new ProbeFields(
      [...lines.flatMap((text) => text.split('\n')), 'proxy-clients-known yes', 'applications-read yes'].map(
        (line) => (line.startsWith('!') ? line : `= ${line}`),
      ),
    ),
  );
