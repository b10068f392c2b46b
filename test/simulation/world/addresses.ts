/** Returns the address of the host `hN`. */
export const firstAddress = (n: number): string => `10.0.0.${n}`;

/** Returns the address that a host has after it has moved. */
export const movedAddress = (address: string): string => address.replace('10.0.0.', '10.0.1.');

/** Returns the address that a host had at first. It stands for the host, whether that has moved or not. */
export const formerAddress = (address: string): string => address.replace('10.0.1.', '10.0.0.');
