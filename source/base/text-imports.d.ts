// Scripts are imported `with { type: 'text' }`. esbuild knows that, Node.js needs `--experimental-import-text`,
// and vitest.config.ts has a plugin.

declare module '*.sh' {
  const text: string;
  export default text;
}

declare module '*.awk' {
  const text: string;
  export default text;
}

declare module '*.pl' {
  const text: string;
  export default text;
}
