const WITH_HOST = 'add|remove|remove-dead|reset|restart|sync|prime';
const WITHOUT_HOST = 'adopt|create|upgrade|heal|password|status|traffic|lock|resume';
const WORD = String.raw`[\w\[][\w.:/\[\]-]*(?<![.:])`;

const CLUSTER_OPTION = ' --(?:config|cluster|peers|user|port|jump|identity)\\b';

/** Matches a command of this program inside a sentence, with its arguments. The group captures a cluster option behind it. */
const COMMAND = new RegExp(
  String.raw`weave-console (?:restart --(?:all|together)|(?:${WITH_HOST})(?: ${WORD})?|(?:move|replace) ${WORD} ${WORD}|set(?: --unset)? ${WORD}(?:=${WORD})?|(?:${WITHOUT_HOST})(?: --back| --off| --(?:from|download|keep) ${WORD})?)(?![\w-])(${CLUSTER_OPTION})?`,
  'g',
);

/**
 * Appends `naming`, the options that select the cluster (`--cluster prod`), to each `weave-console` command in a text, so
 * that it works as printed. Only changes, `status`, `traffic`, `lock` and `resume` get them, unless they have such options.
 */
export const addClusterOptions = (text: string, naming: string | undefined): string =>
  naming ? text.replace(COMMAND, (command, isNamed) => (isNamed ? command : `${command} ${naming}`)) : text;
