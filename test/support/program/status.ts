import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { StatusDocument } from '../../../source/findings/json/status-schema.ts';
import { violations } from './json-schema.ts';

const schema = JSON.parse(
  readFileSync(fileURLToPath(new URL('../../../schema/status.schema.json', import.meta.url)), 'utf8'),
);

/**
 * What `status --json` printed, held against the schema that ships with the program. The note on slow hosts is left out:
 * the hosts of a test run on this machine, so it would tell how busy the other tests are.
 */
export const readStatus = (text: string): StatusDocument => {
  const document: unknown = JSON.parse(text);
  const wrong = violations(document, schema, 'document');
  if (wrong.length > 0) throw new Error(`status --json breaks its schema:\n${wrong.join('\n')}`);
  const { findings, ...rest } = document as StatusDocument;
  return {
    ...rest,
    findings: findings.filter(({ id, severity }) => id !== 'host-slow' || severity !== 'info'),
  };
};

/** One value for each peer, by the last number of its address. */
export const byPeer = <T>(
  { peers }: StatusDocument,
  of: (peer: StatusDocument['peers'][number]) => T,
): Record<string, T> =>
  Object.fromEntries(peers.map((peer) => [peer.address.slice(peer.address.lastIndexOf('.') + 1), of(peer)]));

/** `severity id: last numbers of the peers`, as few words as say what was found. */
export const found = ({ findings }: StatusDocument): string[] =>
  findings.map(
    ({ id, severity, peers }) =>
      `${severity} ${id}: ${peers.map((address) => address.slice(address.lastIndexOf('.') + 1)).join(' ')}`,
  );

/** What fixes what was found: `kind last number of the target`, in the order of the findings. */
export const fixes = ({ findings }: StatusDocument): string[] =>
  findings.flatMap(({ fix }) =>
    fix ? [`${fix.kind} ${fix.target?.slice(fix.target.lastIndexOf('.') + 1) ?? ''}`.trimEnd()] : [],
  );
