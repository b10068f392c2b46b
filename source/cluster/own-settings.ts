import type { FileState } from './host-facts.ts';
import { asWritten, type LaunchArgument, optionsIn } from './launch-arguments.ts';

// Settings that name one host. They are no difference between hosts, and are never copied: two peers with one name break the mesh.

export const isOwnVariable = (name: string): boolean => ['WEAVE_PUBLIC_IP', 'WEAVE_EXPOSE_IP'].includes(name);

export const isOwnOption = ({ option, value }: LaunchArgument): boolean =>
  ['name', 'nickname', 'host', 'advertise-address'].includes(option ?? '') &&
  !['0.0.0.0', '::'].includes(value);

/** The options in PEERS that all hosts should have. */
export const sharedOptions = (list: string): string =>
  asWritten(optionsIn(list).filter((one) => !isOwnOption(one)));

/** The value of a hidden variable is its digest. */
export const ownSettings = ({
  settings,
  hidden,
}: FileState): readonly { readonly name: string; readonly value: string }[] => [
  ...optionsIn(settings.PEERS ?? '')
    .filter(isOwnOption)
    .map(({ option, value }) => ({ name: `--${option}`, value })),
  ...Object.entries(settings).flatMap(([name, value]) =>
    isOwnVariable(name) && value !== '' ? { name, value: hidden[name] ?? value } : [],
  ),
];
