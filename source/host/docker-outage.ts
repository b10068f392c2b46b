import { type Message, msg, shellRef } from '../base/text/message.ts';
import type { DockerState } from './facts/docker-state.ts';
import { knownValue } from './facts/known.ts';
import type { HostFacts } from './host-facts.ts';

/** A way in which an installed Docker can't be used. `state` continues "Docker", and `commands` follow the `advice`. */
export type DockerOutage = {
  readonly kind: Exclude<DockerState['kind'], 'runs'>;
  readonly state: string;
  /** What is known besides, as sentences. */
  readonly detail: string;
  readonly advice: Message;
  readonly commands: readonly string[];
};

const START_FIRST = 'Start Docker first, and weave afterwards.';

/** systemd escapes a path in a unit's name with backslashes. */
const asWord = (unit: string): string => (unit.includes('\\') ? `'${unit}'` : unit);

function describeOutage(
  kind: DockerOutage['kind'],
  { unit, needs }: DockerState,
): Omit<DockerOutage, 'kind'> {
  const name = asWord(unit);
  const start = `systemctl start ${name}`;
  const readLog = `journalctl -u ${name} -n 30 --no-pager`;
  const needed = needs.join(' and ');
  const showNeeds = needs.length > 0 ? [`systemctl status --no-pager ${needs.map(asWord).join(' ')}`] : [];
  switch (kind) {
    case 'down':
    case 'stopped':
      return {
        state: 'is stopped',
        detail: '',
        advice:
          kind === 'down'
            ? START_FIRST
            : 'Unless somebody stopped it on purpose, start Docker first, and weave afterwards.',
        commands: [start],
      };
    case 'on-demand':
      return {
        state: 'has not run since the boot',
        detail: 'It starts on demand, and the console starts nothing in order to look at a host.',
        advice: 'Start Docker first.',
        commands: [start],
      };
    case 'stopping':
      return {
        state: 'is stopping',
        detail: 'Somebody is stopping or restarting it.',
        advice: 'Wait for that to end. If it lasts, read its log.',
        commands: [readLog],
      };
    case 'starting':
      return {
        state: 'is starting',
        detail: needed ? `It waits for ${needed}.` : 'With many containers, that can take minutes.',
        advice: 'Wait for it. If that lasts, see what it waits for.',
        commands: [...showNeeds, 'systemctl list-jobs', readLog],
      };
    case 'hangs':
      return {
        state: "doesn't answer",
        detail: 'A call ran out of time, so it hangs or is overloaded.',
        advice: msg`If the first command below answers, raise --timeout. Otherwise restart Docker, which stops its containers unless live-restore is on: ${shellRef(`systemctl restart ${name}`)}.`,
        commands: ['timeout 60 docker ps', readLog],
      };
    case 'refuses':
      return {
        state: "can't be reached",
        detail: 'Its client gets no connection, and no stopped unit explains that.',
        advice:
          "Check that its daemon runs, and listens where DOCKER_HOST in weave's unit and files says, if that is set.",
        commands: ['docker version', readLog],
      };
    case 'masked':
      return {
        state: 'is masked',
        detail: '',
        advice: START_FIRST,
        commands: [`systemctl unmask ${name}`, start],
      };
    case 'failed':
      return {
        state: 'has failed',
        detail: '',
        advice: `Read Docker's log and fix the cause, such as an error in /etc/docker/daemon.json. ${START_FIRST}`,
        // Docker has usually reached its start limit.
        commands: [readLog, `systemctl reset-failed ${name}`, start],
      };
    case 'lacks':
      return {
        state: 'lacks something that it requires',
        detail: needed
          ? `Its unit requires ${needed}, which systemd has not brought up.`
          : 'systemd has refused its last start, for a dependency or a condition of its unit.',
        advice: `Find out why, and fix that. ${START_FIRST}`,
        commands: [...showNeeds, readLog, start],
      };
  }
}

/** Returns why Docker can't be used on a host; undefined if it runs, is not installed, or refuses this user. */
export function dockerOutageOf({ dockerState, setup }: HostFacts): DockerOutage | undefined {
  // Kubernetes needs no Docker.
  if (setup?.platform === 'kubernetes') return undefined;
  if (!dockerState.known || dockerState.value.kind === 'runs') return undefined;
  const { kind } = dockerState.value;
  return { kind, ...describeOutage(kind, dockerState.value) };
}

export const isDockerIn = (facts: HostFacts | null, ...kinds: readonly DockerState['kind'][]): boolean =>
  kinds.some((kind) => kind === knownValue(facts?.dockerState)?.kind);

/** Whether Docker doesn't run, and is not about to. */
export const isDockerDown = (facts: HostFacts): boolean =>
  isDockerIn(facts, 'down', 'stopped', 'on-demand', 'refuses', 'masked', 'failed', 'lacks');
