import { type Message, partsOf } from '../../../source/base/text/message.ts';
import type { NextChange } from '../../../source/change/history/next-change.ts';
import { assignWords } from '../../../source/change/params.ts';
import { changeKinds, procedures } from '../../../source/change/procedures/index.ts';
import type { Finding } from '../../../source/findings/index.ts';
import type { ChangeRequest } from '../../../source/session/change/model.ts';

/** A change that a screen offers, by a key or as a command to type. */
export type Offer = NextChange & Pick<ChangeRequest, 'args'> & { readonly hasOption?: true };

/** Returns the change that these words on a command line start. */
function offerOfWords([command, ...words]: readonly string[]): readonly Offer[] {
  const flag = words.find((word) => word.startsWith('--'))?.slice(2);
  const rest = words.filter((word) => !word.startsWith('--'));
  const kinds = changeKinds.filter((one) => procedures[one].command === command && !procedures[one].isChosen);
  const withVariant = (wanted?: string) => kinds.find((one) => procedures[one].variant?.flag === wanted);
  const kind = withVariant(flag) ?? withVariant();
  // A word in capitals stands for something that the person must know.
  if (kind === undefined || rest.some((word) => /^[A-Z]+$/.test(word))) return [];
  const { scope, params, variant } = procedures[kind];
  if (flag !== variant?.flag) {
    const syntax = params?.args[flag ?? '']?.syntax;
    if (scope !== 'cluster' || !syntax?.includes('<')) return [];
    return [
      { kind, target: null, args: { [`${flag}`]: syntax.includes('...') ? rest : rest[0] }, hasOption: true },
    ];
  }
  if (scope === 'cluster') return [{ kind, target: null, args: assignWords(params?.args, rest).args }];
  return [{ kind, target: rest[0] ?? null, newHosts: rest.slice(1) }];
}

/** Returns the changes whose commands a text names. */
export const offersIn = (text: Message): readonly Offer[] =>
  partsOf(text).flatMap((part) => {
    if (typeof part === 'string' || part.kind !== 'command') return [];
    return offerOfWords(part.words.map((word) => (typeof word === 'string' ? word : word.address)));
  });

/** Returns what a finding offers: first its key, then the commands in its advice. */
export function offersOf({ finish, fix, remedy, blockReason }: Finding): readonly Offer[] {
  const args = fix?.args && assignWords(procedures[fix.kind].params?.args, fix.args).args;
  const byKey = finish ?? (fix && { kind: fix.kind, target: fix.target, args });
  return [...(byKey ? [byKey] : []), ...offersIn(remedy), ...offersIn(blockReason ?? '')];
}
