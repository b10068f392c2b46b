import type { Millis } from '../../base/time.ts';
import type { Reach } from '../../remote/traffic.ts';
import type { Endpoint } from './endpoints.ts';

/** One direction between two endpoints of a traffic test, with its latest result. */
export type Direction = { readonly from: Endpoint; readonly to: Endpoint; reach: Reach };

/**
 * How long an endpoint may take for a request that sends packets. It tests its directions at once, and each needs 15 s
 * at worst.
 */
export const requestTimeout: Millis = 25_000;
