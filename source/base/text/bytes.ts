import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/**
 * A byte that is not valid UTF-8 is decoded as the lone surrogate U+DC00 plus its value. Valid text never has these.
 */
const STRAY = 0xdc00;
const STRAY_BYTE = /([\udc80-\udcff])/u;

/** The Unicode byte order mark, which some editors write at the start of a text file. */
export const BYTE_ORDER_MARK = '\ufeff';

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Returns the number of bytes in the UTF-8 sequence that begins with this byte. */
const sequenceLength = (first: number): number => {
  if (first < 0xc0) return 1;
  if (first < 0xe0) return 2;
  if (first < 0xf0) return 3;
  return 4;
};

/** Decodes bytes as UTF-8 and keeps invalid bytes, so that `encodeLossless` restores a file of any encoding exactly. */
export const decodeLossless = (bytes: Uint8Array): string => {
  let text = '';
  for (let at = 0; at < bytes.length; ) {
    const first = bytes[at] ?? 0;
    const size = sequenceLength(first);
    try {
      text += strict.decode(bytes.subarray(at, at + size));
      at += size;
    } catch {
      text += String.fromCharCode(STRAY + first);
      at += 1;
    }
  }
  return text;
};

/** Encodes a text as UTF-8, and restores the invalid bytes that `decodeLossless` kept in it. */
export const encodeLossless = (text: string): Uint8Array => {
  // `split` puts the stray bytes at the odd positions, between the valid text.
  const parts = text.split(STRAY_BYTE);
  const bytes = parts.flatMap((part, at) =>
    at % 2 === 1 ? [part.charCodeAt(0) - STRAY] : [...new TextEncoder().encode(part)],
  );
  return Uint8Array.from(bytes);
};

/** Decodes a local file as its byte order mark says, and otherwise as UTF-8. Invalid bytes become U+FFFD. */
export const decodeFile = (bytes: Uint8Array): string => legacyHookDecode(bytes);
