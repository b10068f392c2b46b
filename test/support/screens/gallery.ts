import { argv, stdout } from 'node:process';
import { hostNamings } from '../../../source/demo/host-names.ts';
import { withNames } from './host-names.ts';
import { screens } from './samples.ts';
import { frame } from './scenes.ts';

/** Prints screens to look at: `node --import tsx test/support/screens/gallery.ts SCREEN... [COLUMNSxROWS] [--ascii] [--no-color] [--site|--cloud]`. */
const words = argv.slice(2).filter((arg) => !arg.startsWith('--'));
const size = words.find((word) => /^\d+x\d+$/.test(word)) ?? '80x24';
const [columns = 80, rows = 24] = size.split('x').map(Number);
const wanted = words.filter((word) => word !== size);
const options = { ascii: argv.includes('--ascii'), color: !argv.includes('--no-color') };
const naming = Object.entries(hostNamings).find(([style]) => argv.includes(`--${style}`))?.[1];
const names = naming && Array.from({ length: 100 }, (_, at) => naming(at + 1, `10.77.0.${at + 11}`));
for (const [name, shown] of Object.entries(screens)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  stdout.write(
    `\n== ${name} ${size}\n${frame(names ? withNames(shown(), names) : shown(), columns, rows, options).join('\n')}\n`,
  );
}
