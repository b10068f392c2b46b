/** A byte that is no UTF-8 stands in a text as the lone surrogate U+DC00 plus its value. No real text has these. */
const STRAY = 0xdc00;
const STRAY_BYTE = /([\udc80-\udcff])/u;

export const BYTE_ORDER_MARK = '\ufeff';

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes a file in any encoding so that `bytesOf` gives the same bytes back. */
export const textOf = (bytes: Uint8Array): string => {
  let text = '';
  for (let at = 0; at < bytes.length; ) {
    const first = bytes[at] ?? 0;
    const size = first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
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

export const bytesOf = (text: string): Uint8Array =>
  Uint8Array.from(
    text
      .split(STRAY_BYTE)
      .flatMap((part, at) =>
        at % 2 === 1 ? [part.charCodeAt(0) - STRAY] : [...new TextEncoder().encode(part)],
      ),
  );

/** The byte order of UTF-16 that a file has, by its mark or by its first character; null for any other file. */
export const utf16Of = ([first, second]: Uint8Array): 'utf-16le' | 'utf-16be' | null => {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le';
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : null;
};

/** Decodes a file in UTF-8, or in the UTF-16 of Windows programs, and drops its byte order mark. */
export const decodeFile = (bytes: Uint8Array): string =>
  new TextDecoder(utf16Of(bytes) ?? 'utf-8').decode(bytes);
