// Reads the lines of progress that `scripts/upgrade/images-pull.sh` prints.

export type PullProgress = {
  readonly image: string;
  /** The position of the image among the `imageCount` that the host pulls, from 1. */
  readonly imageNumber: number;
  readonly imageCount: number;
  readonly completeLayers: number;
  /** 0 until the registry has answered. */
  readonly layers: number;
  /** How much has arrived of the layers that are not complete. Docker doesn't tell their size. */
  readonly bytes: number;
};

const PROGRESS_LINE = /^= pulling ([\w.:/-]{1,300})((?: \d{1,15}){5})$/;

export function parsePullProgress(line: string): PullProgress | null {
  const [, image, numbers] = PROGRESS_LINE.exec(line) ?? [];
  if (!image || !numbers) return null;
  const [imageNumber = 0, imageCount = 0, completeLayers = 0, layers = 0, bytes = 0] = numbers
    .trim()
    .split(' ')
    .map(Number);
  return { image, imageNumber, imageCount, completeLayers, layers, bytes };
}

export const withoutPullProgress = (output: string): string => output.replace(/^= pulling .*\n?/gm, '');
