import { type FileItem, fileItems } from './environment-file.ts';
import { isNamedAfterWeave } from './weave-variables.ts';

// Puts the copy of another host's environment file into a host's own, without losing a line that isn't weave's.

const terminated = (text: string): string => (text.endsWith('\n') ? text : `${text}\n`);

/**
 * Returns the text of the file `own` with weave's variables as they are in `copy`. All its other lines stay in place.
 * `isUsed` tells weave's variables. A file that is for weave alone also gets the other variables that it lacks.
 * Any other file loses no variable that other programs may read, such as DOCKER_HOST.
 */
export function mergeCopy(
  copy: string,
  own: string,
  isUsed: (name: string) => boolean,
  isForWeaveAlone: boolean,
): string {
  const [copied, present] = [fileItems(copy), fileItems(own)];
  const isWeaves = ({ name }: FileItem) => name !== null && isUsed(name);
  const isLacking = ({ name }: FileItem) => name !== null && !present.some((item) => item.name === name);
  const isInCopy = ({ text }: FileItem) =>
    !text.trim() || copied.some((item) => item.text.trim() === text.trim());
  if (isForWeaveAlone && present.every((item) => isWeaves(item) || isInCopy(item))) return copy;

  const pending = copied.filter((item) => isWeaves(item) || (isForWeaveAlone && isLacking(item)));
  const inPlace = present.flatMap((item) => {
    if (!isWeaves(item)) return item;
    const at = pending.findIndex(({ name }) => name === item.name);
    if (at >= 0) return pending.splice(at, 1);
    return isForWeaveAlone || isNamedAfterWeave(item.name ?? '') ? [] : item;
  });
  const texts = [...inPlace, ...pending].map(({ text }) => text);
  return texts.map((text, at) => (at < texts.length - 1 ? terminated(text) : text)).join('');
}
