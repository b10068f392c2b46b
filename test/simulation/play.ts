import { setImmediate } from 'node:timers/promises';
import type { Result } from '../../source/demo/programs/command.ts';
import { seededRandom } from '../../source/demo/world/random.ts';
import type { JournalEntry } from '../../source/journal/entry.ts';
import { EXIT_FENCED } from '../../source/remote/lock/files.ts';
import { isLost } from './faults.ts';
import { blinding, happen } from './happen.ts';
import { watchApplications } from './invariants/applications.ts';
import { type ConsoleSession, commandJudge } from './invariants/commands.ts';
import { demandComplete } from './invariants/complete.ts';
import { watchDowntimes } from './invariants/downtimes.ts';
import { watchEvidence } from './invariants/evidence.ts';
import { onRecord, peersKept } from './invariants/files.ts';
import { History } from './invariants/history.ts';
import { watchHooks } from './invariants/hooks.ts';
import { preparedHostsOwe, returningHostsAreLinked } from './invariants/in-service.ts';
import { watchLinks } from './invariants/links.ts';
import { watchOutages } from './invariants/outage.ts';
import { oneOwner } from './invariants/owners.ts';
import { resultJudge } from './invariants/result.ts';
import { demandResumable } from './invariants/resumable.ts';
import { watchSecrets } from './invariants/secrets.ts';
import { watchServices } from './invariants/services.ts';
import { watchTraffic } from './invariants/traffic.ts';
import { verdictAgrees } from './invariants/verdict.ts';
import { watchWaits } from './invariants/waits.ts';
import { demandWayOut } from './invariants/way-out.ts';
import { Log } from './log.ts';
import { Person } from './person.ts';
import { people as names, type Schedule } from './schedule.ts';
import { Workloads } from './services/workloads.ts';
import { startCluster } from './world/cluster.ts';
import { callsOf, type Host, isChange } from './world/host.ts';
import { withoutHooks, withoutKeeping } from './world/job-script.ts';
import { describeNaming } from './world/naming.ts';
import type { Tap } from './world/ssh.ts';
import { runTime } from './world/time.ts';

/** No console needs longer once the faults are over. */
const LONGEST_WORK = 1_800_000;
/** From the last fault to the recovery phase: weave has linked again by then. */
const REST = 300_000;
/** From a colleague's work to the next look at a console: weave has noticed a dead link by then. */
const ROUND_REST = 70_000;

type Sender = { readonly person: Person; readonly turn: ConsoleSession };

const STOPS = /^(?:unit|weave)-(?:stop|restart|reset)$/;

/** Plays one schedule, and judges the world after every timer and every packet. */
export const playSchedule = async (schedule: Schedule): Promise<Log> => {
  const { seed, peers, traits, events } = schedule;
  const cluster = await startCluster(schedule);
  const { world, hosts } = cluster;
  const startedAt = world.now;
  const log = new Log(() => world.now - startedAt);
  for (const line of describeNaming(cluster.naming)) log.say(line);
  const history = new History(hosts.slice(0, peers), () => world.now);
  const judgeCommand = commandJudge(hosts, history, log);
  const judgeResult = resultJudge(hosts, history, log);
  const links = watchLinks(cluster, log);
  const traffic = watchTraffic(cluster, history, log);
  const evidence = watchEvidence(schedule, cluster, history, log);
  const secrets = watchSecrets(hosts, log);
  /** Who has sent the last command that has started on each host. */
  const senders = new Map<Host, Sender>();
  const hooks = watchHooks(hosts, history, log, (host) => {
    const { person, turn } = senders.get(host) as Sender;
    log.say(`${host.id} begins its drain`);
    services.drains(turn, host);
    pass('seen:drain', person, host);
  });
  const outages = watchOutages(log);
  const applications = watchApplications(history, log);
  const workloads = new Workloads(world);
  const downtimes = watchDowntimes(workloads, log);
  const services = watchServices(schedule, { hosts, workloads, history }, log);
  const waits = watchWaits(schedule, cluster, workloads, log);
  const invariants = [
    waits.follow,
    services.follow,
    applications.follow,
    downtimes.follow,
    outages.follow,
    hooks.follow,
    preparedHostsOwe(hosts, history, log),
    returningHostsAreLinked(hosts, history, log),
    secrets.follow,
    traffic.follow,
    links.follow,
    evidence.follow,
    peersKept(hosts, history, log),
    onRecord(hosts, history, log),
    oneOwner(cluster, history, log),
    verdictAgrees(log),
  ];
  let [calmAt, blindUntil, isRecovery] = [startedAt, 0, false];

  const shareOf = ({ weaver }: Host) =>
    weaver?.ring.tokens.filter(({ owner }) => owner === weaver.name).length ?? 0;
  const firstShares = hosts.map(shareOf);
  const heir = () => hosts.find((host, at) => shareOf(host) > (firstShares[at] ?? 0))?.id;

  const fire = (trigger: string, sender?: Person, receiver?: Host): void => {
    for (const event of events) {
      if (event.trigger !== trigger || (isRecovery && event.verb !== 'come-back')) continue;
      calmAt = Math.max(calmAt, world.now + event.delay + (event.service ? 0 : event.lasts));
      world.after(event.delay, () => {
        log.say(`* ${event.text}`);
        log.count('events', event.verb);
        if (blinding.includes(event.verb)) blindUntil = Math.max(blindUntil, world.now + event.lasts);
        const hostsMeant = (word: string) =>
          hosts.filter(
            ({ id }) => word === 'all' || id === ({ receiver: receiver?.id, heir: heir() }[word] ?? word),
          );
        outages.happens(event.verb, event.hosts.flatMap(hostsMeant));
        happen(
          event,
          people.find(({ name }) => name === event.who) ?? sender,
          event.hosts.flatMap(hostsMeant),
          site,
        );
      });
    }
  };

  const times = new Map<string, number>();
  const pass = (trigger: string, person: Person, host?: Host): void => {
    times.set(trigger, (times.get(trigger) ?? 0) + 1);
    fire(`${trigger}#${times.get(trigger)}`, person, host);
  };

  const onEntry = (person: Person, entry: JournalEntry): void => {
    secrets.logged(entry);
    for (const judge of [
      traffic.judge,
      downtimes.judge,
      applications.judge,
      hooks.judge,
      waits.judge,
      judgeResult,
    ])
      if (person.turn) judge(person.turn.change, entry);
    if (person.turn) evidence.judge(person.turn, entry);
    if (entry.kind === 'arrived') {
      log.say(`${person.name} comes to ${entry.step}`);
      for (const word of ['step', entry.step.split(':')[0]]) pass(`seen:${word}`, person);
    }
    if (entry.kind === 'intent')
      pass(
        'logged:change',
        person,
        hosts.find(({ words }) => words.some((word) => word === entry.on)),
      );
  };

  const tap =
    (person: Person, host: Host): Tap =>
    (command) => {
      const { turn } = person;
      if (!isChange(command)) {
        pass(`sent:${command.name}`, person, host);
        if (command.name === 'traffic' && turn) traffic.testBegins(turn.change);
        return {
          started: () => {},
          ran: () => pass(`ran:${command.name}`, person, host),
          answered: () => {},
        };
      }
      if (turn === null) throw new Error(`${person.name} sent ${command.name} outside of a change.`);
      links.judge(host, command);
      // Each command of a job is judged, and triggers faults, as one of its own.
      const calls = callsOf(command).map((call) => {
        const { name } = call;
        const reach = (moment: 'sent' | 'ran') => {
          for (const word of [name, 'change']) pass(`${moment}:${word}`, person, host);
        };
        reach('sent');
        log.say(`${person.name} sends ${name} to ${host.id}`);
        evidence.sent(turn, host, name);
        const judge = judgeCommand(turn, host, withoutKeeping(withoutHooks(call)));
        const ran = (ended: Result) => {
          log.say(`${host.id} ends ${person.name}'s ${name} with exit code ${ended.code}`);
          log.count('commands', ended.code === EXIT_FENCED ? 'stopped by the fence' : 'run');
          judge.ran(ended);
          evidence.ran(turn, host, name);
          reach('ran');
        };
        return {
          onStart: [judge.started, applications.sent(turn, host, name)],
          ran,
        };
      });
      const { mayStayStopped } = turn;
      let [hasRun, isReported] = [false, false];
      return {
        started: () => {
          senders.set(host, { person, turn });
          for (const tell of calls.flatMap(({ onStart }) => onStart)) tell();
        },
        begins: (name) => {
          if (!STOPS.test(name)) return;
          for (const judge of [services, downtimes, hooks]) judge.stops(turn, host);
          if (name !== 'weave-reset' && !mayStayStopped) outages.stops(turn, host);
        },
        ranInJob: (at, ended) => {
          isReported = true;
          calls[at]?.ran(ended);
        },
        ran: (ended) => {
          hasRun = true;
          if (!isReported) calls[0]?.ran(ended);
        },
        answered: ({ kind }) =>
          kind === 'lost' && log.count('commands', `lost ${hasRun ? 'after' : 'before'} their end`),
      };
    };
  const site = {
    ...cluster,
    history,
    log,
    isStrict: traits.includes('strict'),
    isLiteral: traits.includes('literal'),
    hasColleague: traits.includes('colleague'),
    hasServices: traits.includes('services'),
    hasStaleConfigs: traits.includes('stale'),
    isHasty: traits.includes('hasty'),
    isPatient: traits.includes('patient'),
    hasReturns: traits.includes('returns'),
    workloads,
    calmAt: () => calmAt,
    wasSplit: traits.includes('apart'),
    hasMoved: traits.includes('moved'),
    tap,
    onEntry,
    onQuestion: (person: Person, host: Host) => pass('seen:question', person, host),
  };
  const people = [...names, 'dora'].map(
    (name, at) => new Person(name, site, seededRandom(seed + (at + 1) * 2 ** 28)),
  );

  const runUntilCalm = (rest = 0): Promise<void> =>
    runTime(world, {
      goesOn: () =>
        log.violation === null &&
        (world.now < calmAt + rest ||
          people.some(({ console }) => console) ||
          (site.hasServices && hooks.isPending())),
      idleUntil: () => calmAt + rest,
      afterEvent: () => {
        for (const holds of invariants) holds(people, blindUntil);
        if (world.now > calmAt + LONGEST_WORK * (site.isLiteral ? 4 : 1))
          log.violate('resumable', 'A console never comes to an end.');
      },
    });

  const demandWaysOut = async (): Promise<void> => {
    await demandWayOut(people, site, runUntilCalm);
    const triggers = events.map(({ trigger }) => trigger).filter((one) => one.startsWith('seen:calm'));
    for (const trigger of new Set(triggers.sort())) {
      const named = events.flatMap((event) => (event.trigger === trigger ? event.hosts : []));
      if (log.violation || !hosts.some((host) => named.includes(host.id) && isLost(host))) continue;
      fire(trigger);
      await demandWayOut(people, site, runUntilCalm);
    }
  };

  /** After each round, a console with a config or one without must lead to a healthy cluster. */
  const liveThroughRounds = async (): Promise<void> => {
    for (const trigger of new Set(events.map((event) => event.trigger))) {
      if (log.violation || !trigger.startsWith('seen:calm')) continue;
      fire(trigger);
      await runUntilCalm(ROUND_REST);
      await demandWayOut(world.random.next() < 0.5 ? people : people.slice(0, 1), site, runUntilCalm);
    }
  };

  const onError = (error: unknown) =>
    log.violate('no-exception', error instanceof Error ? `${error.stack}` : `${error}`);
  process.on('unhandledRejection', onError);
  try {
    fire('start');
    await runUntilCalm(site.isLiteral || site.hasServices ? 0 : REST);
    isRecovery = !site.hasColleague;
    if (site.hasColleague) await liveThroughRounds();
    else if (site.isLiteral) await demandWaysOut();
    else if (site.hasServices) await hooks.demandFindings(people.at(-1) as Person, runUntilCalm);
    else
      await (site.isStrict ? demandComplete : demandResumable)(people.at(-1) as Person, site, runUntilCalm);
    secrets.judge();
  } catch (error) {
    onError(error);
  }
  // Node reports rejections only between two turns of its loop.
  await setImmediate();
  process.off('unhandledRejection', onError);
  return log;
};
