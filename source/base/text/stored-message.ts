import * as z from 'zod';
import { joinMessages, type Message, type Part, partsOf } from './message.ts';
import type { Names } from './render.ts';

/** The schema of the parts of a message, as plans and logs store them beside its text. */
export const partsSchema: z.ZodType<readonly Part[]> = z.lazy(() => {
  const text = z.string();
  const host = z.object({ kind: z.literal('host'), address: text });
  const words = z.array(z.union([text, host]));
  return z.array(
    z.union([
      text,
      host,
      z.object({ kind: z.literal('path'), on: text, path: text }),
      z.object({ kind: z.literal('command'), words, hasOwnLine: z.literal(true).optional() }),
      z.object({ kind: z.literal('shell'), line: text, isInSentence: z.literal(true).optional() }),
      z.object({ kind: z.literal('change'), text }),
    ]),
  );
});

/**
 * Returns the parts of a message for a file.
 * Paths and commands are complete, so a reader needs only the names of the hosts.
 */
export const storedParts = (message: Message, { path, clusterOptions }: Names): readonly Part[] => {
  const parts = partsOf(message).map((part) => {
    if (typeof part === 'string') return part;
    if (part.kind === 'path' && path) return { ...part, path: path(part.on, part.path) };
    if (part.kind === 'command' && clusterOptions) return { ...part, words: [...part.words, clusterOptions] };
    return part;
  });
  return partsOf(joinMessages([{ parts }]));
};
