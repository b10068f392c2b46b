import { seededRandom } from '../../../source/demo/world/random.ts';
import { people, type Setup } from '../schedule.ts';

/** What a host is called besides its address. */
export type Aliases = {
  /** Its qualified name, which every host resolves. */
  readonly name?: string;
  /** Its address in the network for logins, which weave doesn't use. */
  readonly login?: string;
};

/** By what a config or PEERS knows the hosts. */
export type Style = 'address' | keyof Aliases;

/** Draws what the hosts are called, and by whom. It has its own random numbers, so that it changes nothing else in a run. */
export const drawNaming = ({ seed, peers, spares, traits }: Setup) => {
  const random = seededRandom(seed ^ 0x5bd1e995);
  const toss = () => random.next() < 0.5;
  const [hasNames, hasLogins] = [traits.includes('names'), traits.includes('two-networks')];
  const numbers = Array.from({ length: peers + spares }, (_, at) => at + 1);
  const operators = [...people, 'dora'];

  // All is drawn whatever the traits, so that a schedule keeps the rest when one trait is left out.
  const twins = random.shuffle(numbers.slice(0, random.next() < 0.75 ? peers : undefined)).slice(0, 2);
  const [isHostnameShort, isListedByName, isNumberedAlike, areConfigsAlike] = [
    toss(),
    toss(),
    toss(),
    toss(),
  ];
  const shuffled = random.shuffle(numbers);
  const [firstToLogIn] = random.shuffle(operators);
  const styles = operators.map((who): [string, Style] => {
    const [logsIn, usesNames] = [toss(), random.next() < 0.7];
    if (hasLogins && (areConfigsAlike || logsIn || who === firstToLogIn)) return [who, 'login'];
    return [who, hasNames && usesNames ? 'name' : 'address'];
  });

  const configStyles = new Map(styles.map(([who, own]) => [who, (areConfigsAlike && styles[0]?.[1]) || own]));

  const hosts = numbers.map((n, at) => {
    const name = twins.includes(n) ? `db1.${n === twins[0] ? 'a' : 'b'}.example` : `web${n}.a.example`;
    const aliases: Aliases = {
      ...(hasNames && { name }),
      ...(hasLogins && { login: `192.168.0.${isNumberedAlike ? n : shuffled[at]}` }),
    };
    const hostname = isHostnameShort ? name.replace(/\..*/, '') : name;
    return { id: `h${n}`, hostname: hasNames ? hostname : `h${n}`, aliases };
  });
  // A name would follow a host that moves, and leave nothing to change.
  const listStyle: Style = hasNames && isListedByName && !traits.includes('moved') ? 'name' : 'address';
  return { hosts, listStyle, configStyles };
};

export type Naming = ReturnType<typeof drawNaming>;

/** Says what was drawn, since a schedule doesn't show it. */
export const describeNaming = ({ hosts, listStyle, configStyles }: Naming): readonly string[] => {
  if (hosts.every(({ aliases }) => !aliases.name && !aliases.login)) return [];
  const configs = [...configStyles].map(([who, style]) => `${who} by ${style}`);
  return [
    ...hosts.map(
      ({ id, hostname, aliases }) =>
        `${id} is ${[...new Set([hostname, ...Object.values(aliases)])].join(', ')}`,
    ),
    `PEERS knows the hosts by ${listStyle}, ${configs.join(', ')}`,
  ];
};
