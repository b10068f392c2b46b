import { upperFirst } from '../../base/text/formatting.ts';
import { type Arguments, assignWords, type Prompt, positionalSpecs } from '../../change/params.ts';
import type { ProcedureSpec } from '../../change/procedure.ts';
import { displayName } from '../../cluster/describe/peer-status.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { refuseIfThrows } from '../dialogs.ts';
import type { Ui } from './key-binding.ts';

/** Returns the prompt for the arguments of a change, or undefined if it can start without any. */
export const argumentsPrompt = ({ params, description }: ProcedureSpec): Prompt | undefined => {
  if (params?.prompt) return params.prompt;
  // The syntax of a required argument is `<NAME>`.
  const required = positionalSpecs(params?.args).filter(([, { syntax }]) => syntax.startsWith('<'));
  if (required.length === 0) return undefined;
  const forms = required.map(([, { syntax }]) => syntax.slice(1, -1));
  return {
    about: () => [
      `${upperFirst(description)}.`,
      ...required.map(([, spec], index) => `${forms[index]}: ${spec.description}`),
    ],
    label: forms.join(' '),
    toArguments: (answer) => {
      const { args, rest } = assignWords(params?.args, answer.split(/\s+/).filter(Boolean));
      // Surplus words stay with the last argument, so that its check sees all that was typed.
      const last = Object.keys(args).at(-1) ?? '';
      return rest.length === 0 ? args : { ...args, [last]: [args[last], ...rest].join(' ') };
    },
  };
};

/**
 * Opens a dialog that asks for arguments of a change until they are valid. `target` is the host that the
 * change is about.
 */
export const askArguments = (
  ui: Ui,
  { params }: ProcedureSpec,
  { about, label, isHidden, toArguments }: Prompt,
  onAnswer: (args: Arguments) => void,
  target: HostAddress | null = null,
): void => {
  const { view } = ui.session.snapshot();
  const paragraphs = [...about(view)];
  if (target !== null) paragraphs.push(`This is for ${displayName(view, target)}.`);
  ui.ask({
    about: paragraphs,
    prompt: label,
    hidden: isHidden,
    refuse: refuseIfThrows((answer) => {
      const args = toArguments(answer);
      params?.validate?.(args);
    }),
    onAnswer: (answer) => onAnswer(toArguments(answer)),
  });
};
