import { changeRef } from '../base/text/message.ts';

/** `withSyncSource` puts the host to copy from into these words. */
export const SYNC_ADVICE = changeRef('Sync the config');
