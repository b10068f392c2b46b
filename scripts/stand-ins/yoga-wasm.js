import loadYoga from '../../node_modules/yoga-layout/dist/binaries/yoga-wasm-base64-esm.js';
import { parts, tellLoaded } from '../parts.ts';

tellLoaded(parts.screens);

// The bundle continues a long string on the next line.
const [, base64] = /base64,([\w+/=]+)/.exec(String(loadYoga).replaceAll('\\\n', ''));

/** Yoga would `fetch` its code from a data URL, which loads Node's whole HTTP client. */
export default () =>
  loadYoga({
    instantiateWasm: (imports, done) => {
      const instance = new WebAssembly.Instance(
        new WebAssembly.Module(Buffer.from(base64, 'base64')),
        imports,
      );
      done(instance);
      return instance.exports;
    },
  });
