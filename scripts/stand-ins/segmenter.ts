/** Several packages make a segmenter when they are loaded. The first one loads ICU's data, which most screens never need. */
class LateSegmenter {
  readonly #args: ConstructorParameters<typeof Intl.Segmenter>;
  #made: Intl.Segmenter | undefined;

  constructor(...args: ConstructorParameters<typeof Intl.Segmenter>) {
    this.#args = args;
  }

  segment(text: string): Intl.Segments {
    this.#made ??= new globalThis.Intl.Segmenter(...this.#args);
    return this.#made.segment(text);
  }
}

export { LateSegmenter as 'Intl.Segmenter' };
