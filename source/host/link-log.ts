import { MAX_PEER_ROWS } from '../base/limits.ts';
import { clean } from '../base/text/clean.ts';
import { hostPart } from './address.ts';
import { type HistoryMoment, toOurClock } from './history.ts';
import type { IdentityRecord } from './identity-record.ts';
import { ProbeFields } from './probe-fields.ts';

/** The first and the last line of the output of `scripts/link-log.sh`. */
const LINK_LOG_BEGIN = 'weave-console-links 1';
const LINK_LOG_END = 'weave-console-links 1 end';

/** Matches `TIME IP:PORT NAME(NICKNAME)`. */
const LINK = /^(\S+) ([\d.]{7,15}:\d+|\[[\da-f:.]{2,45}\]:\d+) ((?:[0-9a-f]{2}:){5}[0-9a-f]{2})\((.*)\)$/;

/**
 * Parses the output of `scripts/link-log.sh` into one record for each peer and address. Returns null if it is not
 * whole, since its missing end would have had the newest links.
 */
export function readLinkLog(stdout: string, moment: HistoryMoment): readonly IdentityRecord[] | null {
  const lines = stdout.split('\n');
  const begin = lines.indexOf(LINK_LOG_BEGIN);
  const end = lines.lastIndexOf(LINK_LOG_END);
  if (begin < 0 || end < begin) return null;
  const records = new Map<string, IdentityRecord>();
  for (const line of new ProbeFields(lines.slice(begin + 1, end)).all('link').slice(-2 * MAX_PEER_ROWS)) {
    const [, time, endpoint = '', name = '', nickname = ''] = LINK.exec(line) ?? [];
    const wall = toOurClock(time, moment);
    if (wall === null) continue;
    const address = hostPart(endpoint);
    const { since = wall, wall: last = wall } = records.get(`${address} ${name}`) ?? {};
    records.set(`${address} ${name}`, {
      source: 'log',
      name,
      nickname: clean(nickname, 255),
      addresses: [address],
      since: Math.min(since, wall),
      wall: Math.max(last, wall),
    });
  }
  return [...records.values()];
}
