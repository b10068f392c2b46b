import { parentPort } from 'node:worker_threads';
import { playNight } from './night.ts';
import { nightIsOver } from './speed/remember.ts';

parentPort?.on('message', async (schedule) => {
  parentPort?.postMessage(await playNight(schedule));
  nightIsOver();
});
