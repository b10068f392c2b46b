import { isNarrow } from '../../source/base/text/narrow.ts';

/** Several packages make a segmenter for graphemes when they are loaded. The first one loads ICU's data, which most screens never need. */
class LateSegmenter {
  readonly #args: ConstructorParameters<typeof Intl.Segmenter>;
  #made: Intl.Segmenter | undefined;

  constructor(...args: ConstructorParameters<typeof Intl.Segmenter>) {
    this.#args = args;
  }

  segment(text: string): Iterable<Intl.SegmentData> & Pick<Intl.Segments, 'containing'> {
    if (isNarrow(text)) {
      const all = Array.from(text, (segment, index) => ({ segment, index, input: text }));
      return Object.assign(all, { containing: (index = 0) => all[index] });
    }
    this.#made ??= new globalThis.Intl.Segmenter(...this.#args);
    return this.#made.segment(text);
  }
}

export { LateSegmenter as 'Intl.Segmenter' };
