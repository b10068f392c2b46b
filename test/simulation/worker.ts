import { parentPort } from 'node:worker_threads';
import { playNight } from './night.ts';

parentPort?.on('message', async (schedule) => parentPort?.postMessage(await playNight(schedule)));
