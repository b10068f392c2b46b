/** Loaded when it is first used: by then the first frame is drawn, and the hosts have accepted their connections. */
export default new Proxy({}, { get: (_, name) => require('ssh2')[name] });
