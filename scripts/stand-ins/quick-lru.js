import QuickLRU from 'quick-lru';

/** Ink keeps up to 8192 texts that it drew. Ages and times make ever new ones, so keep about one screen. */
export default class extends QuickLRU {
  constructor() {
    super({ maxSize: 128 });
  }
}
