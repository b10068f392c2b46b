// Lets Node.js import a file `with { type: 'text' }` without a flag, so that `tsx cli.tsx` runs the program
// from source.
import { readFileSync } from 'node:fs';
import module from 'node:module';

module.registerHooks({
  load: (url, context, nextLoad) => {
    if (context.importAttributes?.type === 'text')
      return {
        format: 'module',
        source: `export default ${JSON.stringify(readFileSync(new URL(url), 'utf8'))};`,
        shortCircuit: true,
      };
    return nextLoad(url, context);
  },
});
