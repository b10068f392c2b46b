import type { HostFiles } from './files.ts';

const RELEASE = '6.1.0-37-amd64';

/** The modules by which `ss` reads sockets. As on Debian and Ubuntu, no boot loads them. */
const DIAG_MODULES = ['unix_diag', 'inet_diag', 'tcp_diag', 'udp_diag'] as const;
export type DiagModule = (typeof DIAG_MODULES)[number];

/** What `ss` needs for the sockets of TCP and UDP. */
export const PORT_MODULES: readonly DiagModule[] = ['inet_diag', 'tcp_diag', 'udp_diag'];

const BUILT_IN = ['nf_tables', 'openvswitch', 'esp4', 'xfrm_user'];

/** The modular kernel of a simulated host, with the files by which the probe tells what is loaded. */
export class Kernel {
  readonly #files: HostFiles;
  readonly loaded = new Set<DiagModule>();

  constructor(files: HostFiles) {
    this.#files = files;
    files.write('proc/version', `Linux version ${RELEASE} (builder@localhost)\n`);
    files.write('proc/modules', '');
    files.write(
      `lib/modules/${RELEASE}/modules.dep`,
      DIAG_MODULES.map((name) => `kernel/${name}.ko:\n`).join(''),
    );
    for (const name of BUILT_IN) files.folder(`sys/module/${name}`);
  }

  load(modules: readonly DiagModule[]): void {
    for (const name of modules) {
      this.loaded.add(name);
      this.#files.folder(`sys/module/${name}`);
    }
    this.#list();
  }

  boot(): void {
    for (const name of this.loaded) this.#files.remove(`sys/module/${name}`);
    this.loaded.clear();
    this.#list();
  }

  #list(): void {
    this.#files.write(
      'proc/modules',
      [...this.loaded].map((name) => `${name} 16384 0 - Live 0x0\n`).join(''),
    );
  }
}
