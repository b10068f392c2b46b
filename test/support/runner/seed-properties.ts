import fc from 'fast-check';
import { inject } from 'vitest';

declare module 'vitest' {
  interface ProvidedContext {
    /** `vitest.config.ts` reads it from PROPERTY_SEED. */
    propertySeed: number;
  }
}

// Runs before every test file, so that a commit always tries the same values.
fc.configureGlobal({ seed: inject('propertySeed') });
