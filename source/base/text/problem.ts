/** Bad input from a person or a file. Exit code 2; nothing was done. */
export class UsageProblem extends Error {
  override readonly name = 'UsageProblem';
}
