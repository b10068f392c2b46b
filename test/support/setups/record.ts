import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { type Command, commandLine, revealInput } from '../../../source/remote/command.ts';
import { readHostCommand } from '../../../source/remote/read-host.ts';
import { reportCommand } from '../../../source/remote/report.ts';
import { FOLDER, type Recording, unconfigured } from './recordings.ts';

const [name, addresses, ...sshOptions] = process.argv.slice(2);
if (name === undefined || addresses === undefined) {
  console.error(
    'Usage: record.ts NAME ADDRESS,ADDRESS... [SSH OPTION...]. See docs/development/decisions/demo.md.',
  );
  process.exit(2);
}

const answersOf = (address: string): Recording[string] => {
  const peer = unconfigured(address);
  const run = (command: Command) =>
    execFileSync('ssh', [...sshOptions, `root@${address}`, commandLine(command, { sudo: false })], {
      encoding: 'utf8',
      input: revealInput(command),
    });
  return {
    report: run(reportCommand(peer, { full: false, timeout: 5000 })).replace(/\n[^\n]*\n$/, ''),
    probe: run(readHostCommand(peer, 'salt')),
    inspect: run(readHostCommand(peer, 'salt', { starts: true, launch: true })),
  };
};

const recording = Object.fromEntries(addresses.split(',').map((address) => [address, answersOf(address)]));
writeFileSync(`${FOLDER}/${name}.json`, `${JSON.stringify(recording, null, 1)}\n`);
