import type { HostAddress } from '../../host/inventory.ts';

/** Whether a name can be pasted into a command, and means only one host. A nickname may be the address of another. */
export const isPlainName = (names: ReadonlyMap<HostAddress, string>, name = ''): boolean =>
  /^\w[\w.-]*$/.test(name) &&
  !names.has(name) &&
  [...names.values()].filter((other) => other === name).length === 1;
