/** Large parts that only some runs load, as bits. A cache knows for which of them it has the code. */
export const parts = { command: 1, screens: 2, ssh: 4 } as const;

const event = 'weave-console:loaded';

export const tellLoaded = (part: number): void => void process.emit(event, part);
export const onLoaded = (listener: (part: number) => void): void => void process.on(event, listener);
