import { downloadUrl } from '../../host/release.ts';
import { reportAnswer } from '../http.ts';
import type { Machine } from '../machine/machine.ts';
import { releases } from '../releases.ts';
import { standInScript } from '../sandbox/scripts.ts';
import { runningWeaver } from '../world/host.ts';
import { addTarget, removeTarget } from '../world/mesh.ts';
import { failure, optionValue, type Result, result, type StandIn, unknownCall } from './command.ts';

const EXIT = { unresolved: 6, refused: 7, httpError: 22, timeout: 28, unknownOption: 48 };

/** Answers one kind of URL. `format` is the value of `-w`, and `wait` waits until curl would give up. */
type Request = (machine: Machine, url: URL, format: string, wait: () => Promise<void>) => Promise<Result>;

/** Answers `telnet://HOST:PORT`, by which the probe tests whether this host reaches the weave port of another. */
const testPort: Request = async ({ world, host, system }, { hostname, port }, format, wait) => {
  const answer = (code: number, ...lines: string[]): Result =>
    result(
      code,
      format
        .replaceAll('\\n', '\n')
        .replace('%{time_connect}', code === EXIT.unknownOption ? '0.000214' : '0.000000'),
      lines.map((line) => `* ${line}\n`).join(''),
    );
  const target = world.resolve(hostname);
  if (target === null && !/^[\d.]+$/.test(hostname))
    return answer(EXIT.unresolved, `Could not resolve host: ${hostname}`);
  const trying = `  Trying ${target?.address ?? hostname}:${port}...`;
  if (target === null || !world.reaches(host.id, target.id)) {
    await wait();
    return answer(EXIT.timeout, trying, `Failed to connect to ${hostname} port ${port}: Timeout was reached`);
  }
  if (port !== '6783' || runningWeaver(target) === null)
    return answer(
      EXIT.refused,
      trying,
      `connect to ${target.address} port ${port} failed: Connection refused`,
    );
  // The port is open: curl connects, then exits because the probe passes an unknown telnet option.
  return answer(EXIT.unknownOption, trying, system.curlConnected(hostname, target.address, port));
};

/** Answers a GET on one of weave's own ports. */
const getReport: Request = async ({ world, host, system }, url, format, wait) => {
  const answer = (code: number, status: number, text: string): Result => {
    const end = format.replaceAll('\\n', '\n').replace('%{http_code}', String(status).padStart(3, '0'));
    return code === 0 ? result(0, text + end) : result(code, end, `curl: (${code}) ${text}\n`);
  };
  const weaver = runningWeaver(host);
  if (weaver === null) return answer(EXIT.refused, 0, system.curlRefused(url.hostname, url.port));
  if (weaver.hung) {
    await wait();
    return answer(EXIT.timeout, 0, 'Operation timed out with 0 bytes received');
  }
  const { status, body } = reportAnswer(world, weaver, url.pathname + url.search);
  return answer(0, status, body);
};

/** Answers the download of a release's weave script. */
const download = ({ system }: Machine, { href, hostname, port }: URL): Result => {
  if (port !== '') return failure(EXIT.refused, `curl: (7) ${system.curlRefused(hostname, port)}`);
  const release = releases.find((version) => downloadUrl(version) === href);
  return release
    ? result(0, standInScript('weave', release))
    : failure(EXIT.httpError, 'curl: (22) The requested URL returned error: 404');
};

/** Answers `PUT /name/OWNER/ADDRESS`, which adds a name to weaveDNS, and `DELETE`, which removes that of a container. */
const changeName = ({ host, system }: Machine, url: URL, field: string, isRemoval: boolean): Result => {
  if (runningWeaver(host) === null)
    return failure(EXIT.refused, `curl: (7) ${system.curlRefused(url.hostname, url.port)}`);
  const [owner = '', address = ''] = url.pathname.split('/').slice(2);
  const name = field.replace('fqdn=', '');
  const container = host.containers.find(
    ({ id, addresses }) => id === owner && addresses[0]?.startsWith(`${address}/`),
  );
  if (isRemoval) {
    if (!container?.dnsNames.includes(name)) return result(0);
    container.dnsNames = container.dnsNames.filter((other) => other !== name);
    container.removedDnsNames = [...container.removedDnsNames, name];
  } else if (container) container.dnsNames = [...new Set([...container.dnsNames, name])];
  else host.path = { ...host.path, foreignNames: [...host.path.foreignNames, { owner, address, name }] };
  return result(0);
};

/** Answers `POST /connect` and `POST /forget`. `form` has a field `peer` for each address. */
const changeTargets =
  (form: string): Request =>
  async ({ world, host, system }, url, format, wait) => {
    const weaver = runningWeaver(host);
    if (weaver === null)
      return failure(EXIT.refused, `curl: (7) ${system.curlRefused(url.hostname, url.port)}`);
    if (weaver.hung) {
      await wait();
      return failure(EXIT.timeout, 'curl: (28) Operation timed out with 0 bytes received');
    }
    const change = url.pathname === '/connect' ? addTarget : removeTarget;
    for (const target of new URLSearchParams(form).getAll('peer')) change(world, weaver, target);
    return result(0, format.replace('%{http_code}', '200'));
  };

/** The simulated curl: tests of ports, requests to weave, and downloads of the weave script. */
export const curl: StandIn = (machine, args) => {
  const url = URL.parse(args.at(-1) ?? '');
  const timeout = Number(optionValue(args, '-m') ?? optionValue(args, '--max-time'));
  const wait = () => machine.sleep(timeout * 1000);
  if (url?.protocol === 'telnet:') return testPort(machine, url, optionValue(args, '-w') ?? '', wait);
  if (url?.protocol === 'https:') return download(machine, url);
  // A rehearsal keeps the WEAVE_HTTP_ADDR of the real hosts, so any address counts as the control port.
  if (url?.pathname === '/connect' || url?.pathname === '/forget')
    return changeTargets(optionValue(args, '-d') ?? '')(machine, url, optionValue(args, '-w') ?? '', wait);
  if (url?.hostname !== '127.0.0.1' || !['6782', '6784'].includes(url.port)) return unknownCall('curl', args);
  if (url.pathname.startsWith('/name/'))
    return changeName(
      machine,
      url,
      optionValue(args, '--data-urlencode') ?? '',
      optionValue(args, '-X') === 'DELETE',
    );
  return getReport(machine, url, optionValue(args, '-w') ?? '', wait);
};
