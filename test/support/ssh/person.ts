import { Secret } from '../../../source/base/text/secret.ts';
import { createQuestions, type Question } from '../../../source/ssh/login/questions.ts';

const textOf = (question: Question): string =>
  question.kind === 'host-key' ? `key of ${question.name}` : `${question.about} ${question.text}`.trim();

/** A person who gives these answers one after the other; null cancels. */
export const person = (answers: (string | null)[], forAll = false) => {
  const questions = createQuestions();
  const asked: string[] = [];
  questions.subscribe(() => {
    const question = questions.current();
    if (question === null) return;
    asked.push(textOf(question));
    const answer = answers.shift();
    if (answer === undefined) return;
    queueMicrotask(() =>
      questions.reply(question, answer === null ? null : { secret: new Secret(answer), forAll }),
    );
  });
  return { questions, asked };
};
