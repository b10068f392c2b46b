import { parts, tellLoaded } from '../parts.ts';

/** ssh2 makes errors while it loads, and keeps them. Their stacks would hold the first connection for ever. */
const load = () => {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const ssh2 = require('ssh2');
  Error.stackTraceLimit = stackTraceLimit;
  tellLoaded(parts.ssh);
  return ssh2;
};

/** Loaded when it is first used: by then the first frame is drawn, and the hosts have accepted their connections. */
export default new Proxy({}, { get: (_, name) => load()[name] });
