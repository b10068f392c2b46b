import { expect, it } from 'vitest';
import { planting, plants } from '../../simulation/plants.ts';

// The searches for them run only before a release, which is late to learn that the source has changed.
it.each(Object.entries(plants))('the fault %s can still be planted', (_, plant) => {
  expect(() => planting(plant)).not.toThrow();
});
