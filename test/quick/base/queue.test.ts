import { expect, it } from 'vitest';
import { createQueue, createQueues } from '../../../source/base/queue.ts';
import { fakeClock } from '../../support/session/fake-clock.ts';

it('begins so many tasks at once under each key, the others in order when one has ended', async () => {
  const { settle } = fakeClock();
  const queues = createQueues(2);
  const begun: string[] = [];
  const end = new Map<string, () => void>();
  const add = (key: string, name: string) =>
    queues(key)(() => {
      begun.push(name);
      return new Promise<string>((done) => end.set(name, () => done(name)));
    });
  const first = add('x', 'a');
  for (const name of ['b', 'c', 'd']) void add('x', name);
  void add('y', 'e');
  await settle();
  expect(begun).toEqual(['a', 'b', 'e']);
  end.get('a')?.();
  expect(await first).toBe('a');
  await settle();
  expect(begun).toEqual(['a', 'b', 'e', 'c']);
});

it('goes on after a task that failed', async () => {
  const queue = createQueue(1);
  await expect(queue(() => Promise.reject(new Error('no')))).rejects.toThrow('no');
  expect(await queue(() => 'next')).toBe('next');
});

it('with a pace begins a few at a time, however long they take, and leaves no timer behind', async () => {
  const { clock, advance, settle, pending } = fakeClock();
  const queue = createQueue(4, { clock, gap: 8 });
  const begun: number[] = [];
  for (let one = 0; one < 10; one += 1)
    void queue(() => {
      begun.push(one);
      return new Promise(() => {});
    });
  await settle();
  expect(begun).toEqual([0, 1, 2, 3]);
  await advance(8);
  expect(begun).toHaveLength(8);
  await advance(16);
  expect(begun).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(pending()).toBe(0);
});
