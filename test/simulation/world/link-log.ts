import type { Machine } from '../../../source/demo/machine/machine.ts';
import { runningWeaver } from '../../../source/demo/world/host.ts';

const LINK = /->\[([\d.]+:\d+)\|([\da-f:]+\(.*?\))\]/;

/** Models the script `link-log`: when the log of the running weave last named each pair of an address and a peer. */
export const linkLog = ({ host, world }: Machine): string => {
  const startedAt = runningWeaver(host)?.startedAt ?? Number.POSITIVE_INFINITY;
  const lastNamed = new Map<string, number>();
  for (const { at, from, text } of host.log) {
    const [, address, peer] = LINK.exec(text) ?? [];
    if (peer && from === 'docker' && at >= startedAt) lastNamed.set(`${address} ${peer}`, at);
  }
  const lines = [...lastNamed].map(
    ([pair, at]) => `= link ${new Date(world.epoch + at).toISOString()} ${pair}\n`,
  );
  return `weave-console-links 1\n${lines.join('')}weave-console-links 1 end\n`;
};
