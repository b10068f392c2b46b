import type { Message } from './message.ts';
import { render } from './render.ts';

/** The error for bad input from the user or a file. Nothing was done, and the program exits with code 2. */
export class UsageProblem extends Error {
  override readonly name = 'UsageProblem';
  readonly text: Message;

  constructor(text: Message) {
    super(render(text, { isShown: true }));
    this.text = text;
  }
}
