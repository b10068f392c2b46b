// Loaded into the console before its own code. Answers each request of the soak with a sample.
import { EventEmitter, getEventListeners } from 'node:events';
import { connect, Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapCodeStatistics } from 'node:v8';
import type { Sample } from './verdict.ts';

const { SOAK_SOCKET = '', SOAK_LEAK } = process.env;
const soak = connect(SOAK_SOCKET).unref();

/** Whatever survives a collection counts, so a closed channel that is still held does, too. */
let made: WeakRef<object>[] = [];
const leaked: object[] = [];
const track = (thing: object): void => {
  made.push(new WeakRef(thing));
  if (SOAK_LEAK) leaked.push(thing);
};

const afterEach = (owner: object, method: string, see: (self: object, result: object) => void) => {
  const apply: ProxyHandler<() => object>['apply'] = (original, self, args) => {
    const result = Reflect.apply(original, self, args);
    see(self, result);
    return result;
  };
  Reflect.set(owner, method, new Proxy(Reflect.get(owner, method), { apply }));
};

track(process);
// The constructor of every emitter calls it.
afterEach(EventEmitter, 'init', track);
afterEach(EventTarget.prototype, 'addEventListener', track);
for (const start of ['setTimeout', 'setInterval']) afterEach(globalThis, start, (_, timer) => track(timer));

const listenersOf = (thing: object): readonly unknown[] => {
  if (thing instanceof EventTarget) return getEventListeners(thing, 'abort');
  return thing instanceof EventEmitter ? thing.eventNames().flatMap((name) => thing.listeners(name)) : [];
};

const { dlopen } = process.getBuiltinModule('node:ffi');
/** glibc keeps freed memory by chance, up to the most that was ever in use. What leaked can't be given back. */
const libc = dlopen(null, { malloc_trim: { arguments: ['u64'], return: 'i32' } });

const collect = async (): Promise<void> => {
  // A weak reference holds its object until the end of the turn.
  await nextTurn();
  gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
};

const count = () => {
  const alive = [...new Set(made.flatMap((one) => one.deref() ?? []))];
  made = alive.map((thing) => new WeakRef(thing));
  const named = (name: RegExp) => alive.filter((thing) => name.test(thing.constructor.name)).length;
  return {
    channels: named(/^_?Channel\d*$/),
    sockets: alive.filter((thing) => thing instanceof Socket).length,
    timers: named(/^Timeout$/),
    listeners: alive.flatMap(listenersOf).length,
  };
};

soak.on('data', async () => {
  await collect();
  const counts = count();
  await collect();
  libc.functions.malloc_trim(0n);
  const { heapUsed, external, rss } = process.memoryUsage();
  const code = getHeapCodeStatistics().code_and_metadata_size;
  soak.write(`${JSON.stringify({ heap: heapUsed + external, rss, code, ...counts } satisfies Sample)}\n`);
});
