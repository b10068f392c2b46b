// Serves a lab's sites over HTTPS. Its argument is the folder of the lab's `Internet`.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { type RequestListener, request } from 'node:http';
import { createServer } from 'node:https';
import { filesIn, type RegistryState, type Request, registryBackend, sites } from './internet.ts';
import { filesOf, releases, versions } from './releases.ts';

const files = filesIn(process.argv[2] ?? '');

const registryState = () => readFileSync(files.registryState, 'utf8') as RegistryState;

const rateLimit = {
  errors: [{ code: 'TOOMANYREQUESTS', message: 'You have reached your pull rate limit.' }],
};

const registry: RequestListener = (asked, answer) => {
  const { method, url: path = '', headers } = asked;
  if (registryState() === 'away') return void asked.socket.destroy();
  // Docker Hub counts only the requests for manifests.
  if (registryState() === 'rate-limited' && path.includes('/manifests/'))
    return void answer.writeHead(429, { 'content-type': 'application/json' }).end(JSON.stringify(rateLimit));
  const forwarded = request({ ...registryBackend, method, path, headers }, (result) =>
    result.pipe(answer.writeHead(result.statusCode ?? 502, result.headers)),
  );
  asked.pipe(forwarded.on('error', () => answer.destroy()));
};

/** Like GitHub, it redirects to another host for the file itself. */
const downloads: RequestListener = ({ url, headers }, answer) => {
  const [, fileHost] = sites.downloads.names;
  const version = versions.find(
    (one) => url === `/${releases[one].maintainer}/weave/releases/download/v${one}/weave`,
  );
  if (!version || !existsSync(filesOf(version).script)) answer.writeHead(404).end('Not Found');
  else if (headers.host === fileHost) answer.end(readFileSync(filesOf(version).script));
  else answer.writeHead(302, { location: `https://${fileHost}${url}` }).end();
};

const listen = (address: string, serve: RequestListener) =>
  createServer({ key: readFileSync(files.key), cert: readFileSync(files.certificate) }, (asked, answer) => {
    const from = asked.socket.remoteAddress ?? '';
    answer.on('finish', () => {
      const entry: Request = { from, path: asked.url ?? '', status: answer.statusCode };
      appendFileSync(files.requests, `${JSON.stringify(entry)}\n`);
    });
    serve(asked, answer);
  }).listen(443, address);

listen(sites.downloads.address, downloads);
listen(sites.registry.address, registry);
