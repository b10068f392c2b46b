import { groupsBy } from '../../base/majority.ts';
import { formatDuration, listHosts } from '../../base/text/formatting.ts';
import { hostRef, joinMessages, type Message, msg } from '../../base/text/message.ts';
import { HOOK_NAMES, type Hook, type HookFlaw, type HookName, hookPath } from '../../host/hooks.ts';
import type { HostAddress } from '../../host/inventory.ts';
import { HOOK_TIME } from '../../remote/hooks.ts';
import { quote } from '../../remote/quote.ts';
import type { CheckContext } from '../checks/check.ts';
import type { Stage } from '../steps/step.ts';
import { hostsOfTurns, startOf, type Turn } from '../steps/turn.ts';
import { canRun, mayRunWeave, plannedHosts } from './state.ts';

export const TIME_LIMIT = formatDuration(HOOK_TIME);

function explainFlaw(
  { kind, path }: HookFlaw,
  name: HookName,
): { readonly cause: string; readonly command: string } {
  const [file, copy] = [quote(path), quote(`${path}.new`)];
  switch (kind) {
    case 'unsafe':
      return {
        cause: `an account other than root can change ${path}`,
        command: `chown root ${file} && chmod go-w ${file}`,
      };
    case 'unsafe-link':
      return {
        cause: `the link ${path} leads through a folder that an account other than root can change`,
        command: `cp -RL ${file} ${copy} && chmod -R go-w ${copy} && rm ${file} && mv ${copy} ${file}`,
      };
    case 'no-file':
      return { cause: 'it is neither a file nor a link to one', command: `ls -ld ${file}` };
    case 'not-executable':
      return { cause: 'it is not executable', command: `chmod +x ${file}` };
    case 'noexec': {
      const elsewhere = `${path.startsWith('/usr') ? '/opt' : '/usr/local/lib'}/weave-console/${name}`;
      return {
        cause: `${path} is mounted with noexec`,
        command: `install -D -m 755 ${hookPath(name)} ${elsewhere} && ln -sf ${elsewhere} ${hookPath(name)}`,
      };
    }
    case 'bom':
      return { cause: 'it begins with a byte order mark', command: `LC_ALL=C sed -i '1s/^...//' ${file}` };
    case 'utf-16':
      return {
        cause: 'it is saved as UTF-16',
        command: `iconv -f UTF-16 -t UTF-8 ${file} > ${copy} && tr -d '\\r' < ${copy} > ${file} && rm ${copy}`,
      };
    case 'late-shebang':
      return {
        cause: 'it has blanks before its #! line',
        command: `sed -i -n '/#!/,$p' ${file} && sed -i '1s/^[[:space:]]*//' ${file}`,
      };
    case 'crlf':
      return { cause: 'it has Windows line ends', command: `sed -i 's/\\r$//' ${file}` };
  }
}

/** Says why a hook can't run, and returns the commands that mend it. */
export function describeFlaws(id: HostAddress, { name, flaws }: Pick<Hook, 'name' | 'flaws'>) {
  const explained = flaws.map((flaw) => explainFlaw(flaw, name));
  const causes = explained.map(({ cause }) => cause).join(', and ');
  const isUnsafe = flaws.some(({ kind }) => kind === 'unsafe' || kind === 'unsafe-link');
  const caution = isUnsafe ? ' Read it before you let root run it.' : '';
  return {
    text: msg`The hook ${name} on ${hostRef(id)} will not run: ${causes}.${caution}`,
    commands: explained.map(({ command }) => command),
  };
}

/** Lists the hooks that a plan runs if all goes well: `ready on h1 h2; before-stop, after-start on h2`. Null if none. */
export function listPlannedHooks(turns: readonly Turn[], context: CheckContext): Message | null {
  const started = hostsOfTurns(turns, startOf);
  const isDue: Record<HookName, (id: HostAddress) => boolean> = {
    ready: () => true,
    'before-stop': (id) => mayRunWeave(context, id),
    patch: (id) => mayRunWeave(context, id),
    'after-start': (id) => started.includes(id),
  };
  const hooks = HOOK_NAMES.map((name) => ({
    name,
    ids: plannedHosts(context.saved, name).filter((id) => isDue[name](id) && canRun(context, id, name)),
  })).filter(({ ids }) => ids.length > 0);
  const lists = groupsBy(hooks, ({ ids }) => ids.join()).map(
    (alike) => msg`${alike.map(({ name }) => name).join(', ')} on ${listHosts(alike[0].ids)}`,
  );
  return lists.length === 0 ? null : joinMessages(lists, '; ');
}

/** Returns the hook that a step runs when it is sent out of its turn. */
export const hookOfDetour = (stage: Stage | undefined) => (stage === 'drain' ? 'before-stop' : 'after-start');
