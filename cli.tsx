#!/usr/bin/env node
/** Libraries ask for it as soon as they are loaded. */
const hasHome = async () =>
  process.env.HOME !== undefined || import('node:os').then((os) => os.homedir()).catch(() => false);

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (major < 22 || (major === 22 && minor < 12)) {
  process.stderr.write(
    `weave-console needs Node.js 22.12 or later; this is ${process.version} (${process.execPath}).\n`,
  );
  process.exitCode = 2;
} else if (!(await hasHome())) {
  process.stderr.write(
    'weave-console: This account has no home folder. Set HOME to a folder for the config and the logs.\n',
  );
  process.exitCode = 2;
} else {
  // The bundle has the remote scripts embedded; from source they are loaded from their files.
  if (import.meta.url?.endsWith('.tsx')) await import('./source/cli/text-imports.ts');
  const { main } = await import('./source/cli/main.ts');
  const code = await main(process.argv.slice(2));
  // Output is flushed by now. A change that was left under way has timers that nobody ends: they must not keep the terminal.
  process.exit(code);
}
