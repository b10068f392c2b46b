import { type Command, revealInput } from '../../../source/remote/command.ts';
import { LEASE_WORD, LOCK_WORD, RECORD_WORD } from '../../../source/remote/lock/files.ts';
import type { ExpectedRecord } from '../../../source/remote/lock/swap.ts';

export type HeldLease = { readonly token: string; readonly channel: object };

const expected = (kind = '', value = ''): ExpectedRecord => {
  if (kind === 'own') return { kind, prefix: value };
  return kind === 'exact' ? { kind, sum: value } : { kind: 'absent' };
};

/** The name by which tests and schedules know a write of the record, which is no command. */
export const RECORD_WRITE = 'lock-record';

/** Whether this input of a lease channel asks for a write, and is no heartbeat. */
export const isWriteRequest = (text: string): boolean => text.startsWith('write ');

/** The lock of one peer in memory. Prints exactly what the remote scripts print; lock-scripts.test.ts runs the real ones. */
export class LockPeer {
  lease: HeldLease | null = null;
  /** First and last line of the lease file, and when it was written. */
  file: { token: string; beat: string; at: number } | null = null;
  record: string | null = null;
  running: string | null = null;
  log: string[] = [];

  answer(command: Command, now: number): string {
    const { name, args } = command;
    const lines = revealInput(command).split('\n');
    switch (name) {
      case 'lock-look':
        return this.look(now, lines[0]);
      case 'lock-release':
        return this.remove(expected(args[1], lines[0]), lines[1] ?? '');
      default:
        throw new Error(`nobody expected the command ${name}`);
    }
  }

  look(now: number, ours = ''): string {
    const lines = [`${LOCK_WORD} 1`, `clock T+${Math.floor(now / 1000)}`];
    const age = (at: number) => Math.floor(now / 1000) - Math.floor(at / 1000);
    if (this.file === null) lines.push('lease free');
    else if (this.lease === null) lines.push('lease free', `beat-age ${age(this.file.at)}`);
    else {
      const { token, beat, at } = this.file;
      lines.push('lease busy', `token ${token}`, `beat ${beat}`, `beat-age ${age(at)}`);
    }
    if (this.running !== null) lines.push(`running ${this.running}`);
    const ended = this.log.flatMap(
      (note) => /^{"did":"released","id":"([\w-]*)","epoch":(\d+)/.exec(note)?.slice(1).join(':') ?? [],
    );
    if (ended.length > 0 && (this.lease === null || this.file?.token === ours))
      lines.push(`ended ${ended.join(' ')}`);
    if (this.record !== null)
      lines.push(
        ...(this.lease === null || this.file?.token === ours ? [`sum ${sumOf(this.record)}`] : []),
        'record-age 0',
        'record follows',
        this.record,
        '',
      );
    lines.push(`${LOCK_WORD} end`, '');
    return lines.join('\n');
  }

  /** Models `probe/changes.awk`. */
  changes(): string {
    const changes = new Map<string, string[]>();
    for (const line of this.log.filter((one) => one.endsWith('}'))) {
      const { id, procedure, outcome, target, newHosts, addresses, peerName } = JSON.parse(line);
      if (!changes.has(id) && !/^(restart|upgrade|prime|wipe|break-lock)/.test(procedure))
        changes.set(id, [
          id,
          procedure,
          '',
          target ?? '-',
          `${newHosts ?? '-'}`,
          `${addresses ?? '-'}`,
          peerName ?? '-',
        ]);
      changes.get(id)?.splice(2, 1, procedure === 'break-lock' ? 'given-up' : (outcome ?? '-'));
    }
    return [...changes.values()].map((words) => words.join(' ')).join('\n');
  }

  /** Returns the first line of the lease channel. */
  open(token: string, channel: object, now: number): string {
    if (this.lease !== null) return `${LEASE_WORD} busy ${this.file?.token ?? ''}`;
    this.lease = { token, channel };
    this.file = { token, beat: token, at: now };
    return `${LEASE_WORD} held`;
  }

  /** The answer to a heartbeat; null if the channel has lost its lease. */
  beat(channel: object, beat: number, now: number): string | null {
    if (this.lease?.channel !== channel || this.file === null) return null;
    this.file = { ...this.file, beat: String(beat), at: now };
    return `${LEASE_WORD} beat ${beat}`;
  }

  /** The answer to a `swapRequest` that the lease script with this token has read. */
  write(token: string, request: string): string {
    const [head = '', value, note = '', record = ''] = request.split('\n');
    const [, number, kind] = head.split(' ');
    const said = this.swap({ token, expected: expected(kind, value), record, note });
    return said.replace(RECORD_WORD, `${LEASE_WORD} wrote ${number}`).trimEnd();
  }

  /** The channel was closed. */
  free(channel: object): void {
    if (this.lease?.channel === channel) this.lease = null;
  }

  reboot(): void {
    this.lease = null;
    this.file = null;
    this.running = null;
  }

  private fits(expected: ExpectedRecord): boolean {
    if (this.record === null) return expected.kind === 'absent';
    if (expected.kind === 'own') return this.record.startsWith(expected.prefix);
    return expected.kind === 'exact' && sumOf(this.record) === expected.sum;
  }

  isMine(token: string): boolean {
    return this.lease !== null && this.file?.token === token;
  }

  swap(swap: { token: string; expected: ExpectedRecord; record: string; note: string }): string {
    if (!this.fits(swap.expected)) return `${RECORD_WORD} differs\n`;
    if (!this.isMine(swap.token)) return `${RECORD_WORD} no-lease\n`;
    if (swap.expected.kind !== 'own' && this.running !== null) return `${RECORD_WORD} running\n`;
    this.record = swap.record;
    if (swap.note !== '') this.log.push(swap.note);
    return `${RECORD_WORD} swapped\n`;
  }

  remove(expected: ExpectedRecord, note: string): string {
    if (!this.fits(expected)) return `${RECORD_WORD} differs\n`;
    this.record = null;
    if (note !== '') this.log.push(note);
    return `${RECORD_WORD} swapped\n`;
  }

  /** Why the fence blocks a command; null if it may run. */
  passes(token: string, prefix: string): 'lease' | 'record' | null {
    if (!this.isMine(token)) return 'lease';
    return this.record?.startsWith(prefix) ? null : 'record';
  }
}

/** Replaces cksum. */
const sumOf = (text: string): string => {
  let sum = 7;
  for (let at = 0; at < text.length; at += 1) sum = (Math.imul(sum, 31) + text.charCodeAt(at)) >>> 0;
  return `${sum} ${text.length}`;
};
