/** The groups of `--help` and of the help screen, with their commands. What people need every day comes first. */
const helpGroups = {
  Looking: ['status', 'traffic', 'find'],
  'Changing members': ['add', 'remove', 'replace', 'remove-dead', 'move'],
  Maintenance: ['restart', 'upgrade', 'set', 'password', 'sync'],
  'Review and recovery': [
    'plan',
    'apply',
    'rehearse',
    'history',
    'lock',
    'resume',
    'unlock',
    'reset',
    'heal',
    'snapshot',
    'open',
  ],
  'Set-up': ['create', 'prime', 'adopt', 'config', 'completion', 'demo', 'help'],
};

export type HelpGroup = keyof typeof helpGroups;

/** The titles of the groups, in their order. */
export const helpGroupTitles = Object.keys(helpGroups) as readonly HelpGroup[];

/** Returns the group of a command. One that is not listed counts as maintenance. */
export const helpGroupOf = (command: string): HelpGroup =>
  helpGroupTitles.find((title) => helpGroups[title].includes(command)) ?? 'Maintenance';

/** Returns the place of a command in its group. One that is not listed comes last. */
export const placeInHelpGroup = (command: string): number => {
  const commands = helpGroups[helpGroupOf(command)];
  return commands.includes(command) ? commands.indexOf(command) : commands.length;
};
