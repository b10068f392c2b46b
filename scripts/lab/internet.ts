import { spawn } from 'node:child_process';
import { appendFileSync, closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { networks } from './network.ts';
import { attempt, run, waitUntil } from './processes.ts';
import { registryStorage } from './releases.ts';

/** The sites that the hosts of a lab can reach. Their names lead to addresses in the lab's own namespace. */
export const sites = {
  registry: { address: `${networks.login}.2`, names: ['registry-1.docker.io', 'index.docker.io'] },
  downloads: {
    address: `${networks.login}.3`,
    names: ['github.com', 'release-assets.githubusercontent.com'],
  },
} as const;

export const registryBackend = { host: '127.0.0.1', port: 5000 } as const;

export const registryStates = ['open', 'away', 'rate-limited'] as const;

export type RegistryState = (typeof registryStates)[number];

/** A request that a site has answered. */
export type Request = { readonly from: string; readonly path: string; readonly status: number };

/** What the lab shares with the process of its web server. */
export const filesIn = (folder: string) => ({
  key: `${folder}/key.pem`,
  certificate: `${folder}/certificate.pem`,
  registryState: `${folder}/registry-state`,
  requests: `${folder}/requests.jsonl`,
});

const registryConfig = {
  version: '0.1',
  log: { level: 'error', accesslog: { disabled: true } },
  storage: {
    filesystem: { rootdirectory: registryStorage },
    maintenance: { uploadpurging: { enabled: false } },
  },
  http: { addr: `${registryBackend.host}:${registryBackend.port}`, relativeurls: true },
};

/** Stand-ins for Docker Hub and GitHub under their real names, so that neither weave nor the console needs a setting. */
export class Internet {
  readonly #namespace: string;
  readonly #folder: string;
  readonly #files: ReturnType<typeof filesIn>;

  constructor(namespace: string, folder: string) {
    this.#namespace = namespace;
    this.#folder = folder;
    this.#files = filesIn(folder);
  }

  /** Starts the servers, which end with the namespace's other processes. Returns the certificate that the hosts must trust. */
  async start(): Promise<string> {
    const { key, certificate, requests } = this.#files;
    mkdirSync(this.#folder, { recursive: true });
    const names = Object.values(sites).flatMap((site) => site.names.map((name) => `DNS:${name}`));
    await run([
      ...['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'],
      ...['-subj', '/CN=lab', '-addext', `subjectAltName=${names.join(',')}`],
      ...['-keyout', key, '-out', certificate],
    ]);
    for (const { address } of Object.values(sites))
      await run(['ip', '-netns', this.#namespace, 'address', 'add', `${address}/24`, 'dev', 'login']);
    this.setRegistry('open');
    appendFileSync(requests, '');
    const config = `${this.#folder}/registry.yml`;
    writeFileSync(config, JSON.stringify(registryConfig));
    this.#serve('registry', ['docker-registry', 'serve', config]);
    this.#serve('web-server', [process.execPath, `${import.meta.dirname}/web-server.ts`, this.#folder]);
    const ping = ['curl', '-q', '-fsk', '--noproxy', '*', `https://${sites.registry.address}/v2/`];
    await waitUntil(
      `the registry answers, whose logs are in ${this.#folder}`,
      async () => (await attempt(['ip', 'netns', 'exec', this.#namespace, ...ping])).code === 0,
    );
    return readFileSync(certificate, 'utf8');
  }

  setRegistry(state: RegistryState): void {
    writeFileSync(this.#files.registryState, state);
  }

  requests(): Request[] {
    const lines = readFileSync(this.#files.requests, 'utf8').split('\n');
    return lines.filter(Boolean).map((line) => JSON.parse(line));
  }

  #serve(name: string, command: readonly string[]): void {
    const log = openSync(`${this.#folder}/${name}.log`, 'w');
    spawn('ip', ['netns', 'exec', this.#namespace, ...command], {
      detached: true,
      stdio: ['ignore', log, log],
    }).unref();
    closeSync(log);
  }
}
