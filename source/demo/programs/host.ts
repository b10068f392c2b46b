import { optionValue, printed, result, type StandIn } from './command.ts';
import { findService } from './services.ts';

export const hostname: StandIn = ({ host }) => result(0, `${host.name}\n`);

/** Lists the boots as `journalctl --list-boots --utc` does, without their ids and ends. */
const listBoots: StandIn = ({ host: { boots }, world }) => {
  const rows = boots.map((at, index) => {
    const date = new Date(world.wallAt(at));
    const time = date.toISOString().slice(0, 19).replace('T', ' ');
    return `${index + 1 - boots.length} ID ${date.toUTCString().slice(0, 3)} ${time} UTC`;
  });
  return printed(rows);
};

/** The simulated journalctl, which prints the last lines of weave's unit. With `_PID=1` these are only systemd's. */
export const journalctl: StandIn = (machine, args) => {
  if (args.includes('--list-boots')) return listBoots(machine, args);
  const service = findService(machine, optionValue(args, '-u'));
  if (service) return result(0, `${service.startError ?? ''}\n`);
  const { host, world, system } = machine;
  const isOfSystemd = args.includes('_PID=1');
  if (isOfSystemd && !args.some((word) => word.startsWith('UNIT='))) return result(0, 'Startup finished.\n');
  // A weaver that dies at launch is never attached, so only `docker logs` has its reason.
  const journal = host.log.filter(({ from, text }) =>
    isOfSystemd ? from === 'systemd' : !text.startsWith('FATA:'),
  );
  const shown = journal.slice(-Number(optionValue(args, '-n'))).map(({ at, from, text }) => {
    if (optionValue(args, '-o') === 'cat') return text;
    const time = new Date(world.wallAt(at)).toISOString().slice(0, 19);
    const pid = from === 'docker' ? (host.weaver?.pid ?? 1) : 1;
    return `${time}${system.utcOffset} ${host.name} ${from}[${pid}]: ${text}`;
  });
  return printed(shown.length === 0 && !args.includes('-q') ? ['-- No entries --'] : shown);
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
