import { fetchObstacle, imageObstacle, stopImageObstacle } from '../../../host/startup/pull-obstacles.ts';
import { withDockerCheck } from './docker.ts';
import { obstacleCheck } from './obstacles.ts';

// Checks that weave can stop and start without a registry or another server.

/** Defines a check of something that most sites lack, so that a pass is not shown. */
const quietObstacleCheck: typeof obstacleCheck =
  (...definition) =>
  (...hosts) => ({ ...obstacleCheck(...definition)(...hosts), isQuiet: true });

export const imagesPresent = withDockerCheck(
  obstacleCheck('images', 'The images of weave are there', imageObstacle),
);

/** Checks that a start needs no server that the change doesn't ask first. `isTried`: it tries the pull of `weave setup`. */
export const startFetches = (isTried: boolean) =>
  quietObstacleCheck('start-fetches', 'A start pulls and downloads nothing', (facts) =>
    fetchObstacle(facts, 'start', isTried),
  );

export const startFetchesNothing = startFetches(true);

/** Checks that weave requires no unit that pulls or downloads at each boot. */
export const bootFetchesNothing = quietObstacleCheck(
  'boot-fetches',
  'A boot pulls and downloads nothing',
  (facts) => fetchObstacle(facts, 'boot'),
);

export const stopHasImage = quietObstacleCheck(
  'stop-image',
  'The image that stops weave is there',
  stopImageObstacle,
);
