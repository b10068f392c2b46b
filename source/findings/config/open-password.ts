import { groupsBy } from '../../base/majority.ts';
import { listHosts, listNames } from '../../base/text/formatting.ts';
import { msg, shellRef } from '../../base/text/message.ts';
import { displayPath, formatLocation } from '../../host/files/unit-directives.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import { analyzeStartup } from '../../host/startup/startup.ts';
import { quote } from '../../remote/quote.ts';
import { type FindingContext, findingAbout, repairOn } from '../finding.ts';

/** Returns the environment file, or the line of the unit, from which weave gets its password. */
function passwordSource(facts: HostFacts) {
  const { options, variables, launch, password } = analyzeStartup(facts);
  if (!password?.value || password.value.startsWith('$')) return undefined;
  const option = options.findLast((argument) => argument.option === 'password');
  const name = option ? (option.valueFrom ?? option.holder) : 'WEAVE_PASSWORD';
  return name === undefined ? { file: undefined, place: launch?.directive } : variables.get(name);
}

/** Returns the paths of the files with a password that accounts other than root can read. */
function openFiles(facts: HostFacts | null): readonly string[] {
  const live = facts && passwordSource(facts)?.file?.name;
  const { openFiles: open = [], openBackups = [] } = facts?.setup ?? {};
  return [...open.filter((path) => path === live), ...openBackups].map(displayPath);
}

const CHANGE_IT = 'If somebody may have read it, change the password, too.';

/** Notes the peers on which accounts other than root can read the password: in a file, or by asking systemd. */
export function reportOpenPasswords({ peers }: FindingContext) {
  const withOpenFiles = peers.filter(({ facts }) => openFiles(facts).length > 0);
  const inUnit = peers.filter(({ facts }) => facts && passwordSource(facts)?.place);
  const place = inUnit[0]?.facts && passwordSource(inUnit[0].facts)?.place;
  const note = (hosts: typeof peers) =>
    ({
      id: 'password-readable',
      severity: 'info',
      title: msg`Other accounts can read the password on ${listHosts(hosts)}`,
    }) as const;
  return [
    ...groupsBy(withOpenFiles, ({ facts }) => openFiles(facts).join('\n')).flatMap((hosts) => {
      const paths = openFiles(hosts[0].facts);
      return findingAbout(hosts, {
        ...note(hosts),
        because: `It is in ${listNames(paths)}. Whoever has it can join the network.`,
        ...repairOn(hosts, {
          advice: 'Run there as root:',
          commands: paths.map((path) => `chmod 600 ${quote(path)}`),
          afterwards: CHANGE_IT,
        }),
      });
    }),
    ...findingAbout(inUnit, {
      ...note(inUnit),
      subject: ['unit', ...inUnit.map(({ id }) => id)],
      because: `It is in the unit (${place && formatLocation(place)}), which systemd shows to every account.`,
      remedy: msg`Move it to WEAVE_PASSWORD in an environment file with mode 600, and run ${shellRef('systemctl daemon-reload')}. ${CHANGE_IT}`,
    }),
  ];
}
