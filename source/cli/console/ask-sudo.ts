import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';
import { Secret } from '../../base/text/secret.ts';
import { createQuestions, type Question, type Questions, type Reply } from '../../ssh/login/questions.ts';

/** Reads a line from the terminal; null after Ctrl-C or Ctrl-D. The prompt goes to stderr, since stdout may be JSON. */
const readLine = async (
  prompt: string,
  { isHidden }: { readonly isHidden: boolean },
): Promise<string | null> => {
  const output = isHidden ? new Writable({ write: (_text, _encoding, done) => done() }) : process.stderr;
  // The echo is off before the prompt appears.
  const lines = createInterface({ input: process.stdin, output, terminal: true, historySize: 0 });
  if (isHidden) process.stderr.write(prompt);
  const answer = await lines.question(isHidden ? '' : prompt).catch(() => null);
  lines.close();
  if (isHidden) process.stderr.write('\n');
  return answer;
};

const askInTerminal = async (question: Question, mayShare: boolean): Promise<Reply | null> => {
  if (question.kind !== 'text') return null;
  const { where, text, about } = question;
  const password = await readLine(`${about ? `${about}\n` : ''}${text} on ${where}: `, { isHidden: true });
  if (password === null) return null;
  const scope = mayShare
    ? await readLine('Use it for all hosts that ask? [y/N] ', { isHidden: false })
    : null;
  return { secret: new Secret(password), forAll: /^y/i.test(scope ?? '') };
};

/** Returns the queue by which a command without screens asks for sudo's password; undefined without a terminal. */
export const sudoQuestionsInTerminal = (hostCount: number): Questions | undefined => {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return undefined;
  const questions = createQuestions();
  let isCancelled = false;
  questions.allowSudo();
  questions.subscribe(async () => {
    const question = questions.current();
    if (question === null) return;
    // One cancellation holds for all hosts.
    const reply = await (isCancelled ? null : askInTerminal(question, hostCount > 1));
    isCancelled = reply === null;
    questions.reply(question, reply);
  });
  return questions;
};
