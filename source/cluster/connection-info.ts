import { type Connection, FAULTS, type PeerRef, STATES } from './peer-report.ts';

/** The peer in `encrypted fastdp NAME(NICKNAME)`, `sleeve NAME(NICKNAME)` and the like. */
const LIVE = /^(?:(?:un)?encrypted\s+)?\S+\s+([^\s(]+)\((.*)\)$/;

/** The peer in `no working forwarders to NAME(NICKNAME)` and in `remote "NAME(NICKNAME)" peer names collision`. */
const NAMED = /(?:no working forwarders to |remote ")([^\s("]+)\((.*)\)(?:$|" peer names collision)/;

const RETRY = ', retry: ';

const peerIn = (found: RegExpExecArray | null | undefined): PeerRef | null =>
  found ? { name: found[1] ?? '', nickname: found[2] ?? '' } : null;

/** Reads the state and Info of a connection. */
export function readConnection(state: string, info: string): Omit<Connection, 'address' | 'outbound'> {
  const known = STATES.find((one) => one === state) ?? 'unknown';
  if (state === 'established' || state === 'pending')
    return { state: known, info, peer: peerIn(LIVE.exec(info)), fault: null, retry: null };
  const at = info.lastIndexOf(RETRY);
  const error = at < 0 ? info : info.slice(0, at);
  return {
    state: known,
    info,
    peer: peerIn(NAMED.exec(error)),
    fault: error === '' ? null : (FAULTS.find(([, pattern]) => pattern.test(error))?.[0] ?? 'other'),
    // Without the monotonic clock that Go prints behind the time.
    retry: at < 0 ? null : info.slice(at + RETRY.length).replace(/ m=[+-][\d.]+$/, ''),
  };
}

/** Reads the seeds of the other cluster from `IP allocation was seeded by different peers (received: [...], ours: [...])`. */
export function readSeeds(info: string): readonly PeerRef[] | null {
  const list = /\(received: \[([^\]]*)\], ours: /.exec(info)?.[1];
  if (list === undefined) return null;
  return [...list.matchAll(/([^\s()]+)\(([^()]*)\)/g)].map(([, name = '', nickname = '']) => ({
    name,
    nickname,
  }));
}
