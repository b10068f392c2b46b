import { redactLabelledSecrets, redactUnknownWords } from '../base/text/secret.ts';

// The one rule for what Docker says. Its words are too many to list, and most of them are names of images and hosts.

/** Matches the lines that say by themselves that they are Docker's. */
const DOCKER_LINE = new RegExp(
  [
    /^(?:docker: )?Error response from daemon: /,
    /^(?:Error: )?(?:failed to start containers|No such (?:container|image|object)): [\w.:/@, -]+$/,
    /^(?:Loaded image:|Status: (?:Downloaded newer image|Image is up to date) for) [\w.:/-]+$/,
    /^(?:docker: )?Unable to find image '[\w.:/-]+' locally$/,
    /^Digest: sha256:[0-9a-f]{64}$/,
  ]
    .map(({ source }) => source)
    .join('|'),
);

/** Matches an error that may quote the command or a variable of a container, or the output of a credential helper. */
const MAY_QUOTE = /oci runtime|exec:|\bcommand\b|credentials -|[=`]/i;

export const isDockerLine = (line: string): boolean => DOCKER_LINE.test(line);

/** Returns a line of Docker whole, unless it may quote a secret. Then only the words that are known to be harmless stay. */
export const redactDockerLine = (line: string): string =>
  MAY_QUOTE.test(line) ? redactUnknownWords(line) : redactLabelledSecrets(line);

/** Whether Docker has added this line after the one that has the cause. */
export const isAfterword = (line: string): boolean =>
  line.includes('docker run --help') || /^(?:Error: )?failed to start containers: /.test(line);
