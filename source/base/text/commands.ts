const WITH_HOST = 'add|remove|remove-dead|reset|restart|sync|prime';
const WITHOUT_HOST = 'adopt|create|upgrade|status|lock|resume';
const WORD = String.raw`[\w\[][\w.:/\[\]-]*(?<![.:])`;

const NAMING = ' --(?:config|cluster|peers|user|port|jump|identity)\\b';

/** A command of this program inside a sentence, with its arguments. The group is there if it names a cluster. */
const COMMAND = new RegExp(
  String.raw`weave-console (?:(?:${WITH_HOST})(?: ${WORD})?|(?:${WITHOUT_HOST})(?: --back| --from ${WORD})?)(?![\w-])(${NAMING})?`,
  'g',
);

/** Makes the commands in a text work as printed. `naming`: the options that name the cluster, such as `--cluster prod`. */
export const withNaming = (text: string, naming: string | undefined): string =>
  naming ? text.replace(COMMAND, (command, isNamed) => (isNamed ? command : `${command} ${naming}`)) : text;
