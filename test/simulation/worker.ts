import { parentPort } from 'node:worker_threads';
import { playSchedule } from './play.ts';

parentPort?.on('message', async (schedule) => {
  parentPort?.postMessage(await playSchedule(schedule));
});
