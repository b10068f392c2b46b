/**
 * Returns a function that gives each distinct text a serial number, starting at 1.
 * A number reveals only which texts are equal.
 */
export const createNumbering = (): ((text: string) => number) => {
  const numbers = new Map<string, number>();
  return (text) => {
    const number = numbers.get(text) ?? numbers.size + 1;
    numbers.set(text, number);
    return number;
  };
};
