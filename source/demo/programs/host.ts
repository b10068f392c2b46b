import { optionValue, result, type StandIn } from './command.ts';

/** The simulated hostname. */
export const hostname: StandIn = ({ host }) => result(0, `${host.name}\n`);

/** The simulated journalctl, which prints the last lines of weave's unit. */
export const journalctl: StandIn = ({ host, world, system }, args) => {
  // A weaver that dies at launch is never attached, so only `docker logs` has its reason.
  const journal = host.log.filter(({ text }) => !text.startsWith('FATA:'));
  const lines = journal.slice(-Number(optionValue(args, '-n'))).map(({ at, from, text }) => {
    if (optionValue(args, '-o') === 'cat') return text;
    const time = new Date(world.epoch + at).toISOString().slice(0, 19);
    return `${time}${system.utcOffset} ${host.name} ${from}[${from === 'docker' ? (host.weaver?.pid ?? 1) : 1}]: ${text}`;
  });
  return result(0, `${lines.length === 0 ? '-- No entries --' : lines.join('\n')}\n`);
};

/** The simulated `getent [-s SOURCE] ahosts NAME`, which resolves the names of the demo's hosts. */
export const getent: StandIn = ({ world }, args) => {
  const name = args.at(-1) ?? '';
  const address = world.resolve(name)?.address;
  return address === undefined ? result(2) : result(0, `${address} STREAM ${name}\n`);
};

/** The simulated `apt-cache policy`, which prints the installed and the available version of Docker. */
export const aptCache: StandIn = ({ system: { docker }, dockerUpdate }) =>
  result(0, `docker.io:\n  Installed: ${docker}\n  Candidate: ${dockerUpdate ?? docker}\n`);
