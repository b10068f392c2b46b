// Scripts are imported `with { type: 'text' }`. esbuild knows that, and vitest.config.ts has a plugin. Node.js needs
// `--experimental-import-text`, or source/cli/text-imports.ts, which cli.tsx loads.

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
