/** The loopback addresses of a cluster of `size` peers. The sizes that are measured share none. */
export const addressesOf = (size: number): string[] =>
  Array.from(
    { length: size },
    (_, index) => `127.${Math.floor(index / 250)}.${size % 251}.${(index % 250) + 1}`,
  );
