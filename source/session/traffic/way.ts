import type { Millis } from '../../base/time.ts';
import type { Reach } from '../../remote/traffic.ts';
import type { Endpoint } from './endpoints.ts';

/** One direction between two ends of a traffic test, with its latest result. */
export type Way = { readonly from: Endpoint; readonly to: Endpoint; reach: Reach };

/** How long an end may take for a request that sends packets. It tests its ways at once, and each needs 15 s at worst. */
export const requestTimeout: Millis = 25_000;
