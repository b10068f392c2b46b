import {
  createReadStream,
  existsSync,
  mkdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import type { Host } from './host.ts';
import { Lab } from './lab.ts';
import { isolatedScript, run } from './processes.ts';
import {
  filesOf,
  imagesOf,
  type Platform,
  registryStorage,
  systemOf,
  systems,
  templateOf,
  type Version,
} from './releases.ts';

const emptyFolder = (path: string): string => {
  rmSync(path, { recursive: true, force: true });
  mkdirSync(path, { recursive: true });
  return path;
};

const installDebian = async (platform: Platform, root: string): Promise<void> => {
  const { suite, iptables, packages } = systems[systemOf(platform)];
  console.error(`Installing Debian ${suite} for weave ${platform.version}. This takes some minutes, once.`);
  const unfinished = emptyFolder(`${root}.part`);
  await run(isolatedScript('make-root.sh', unfinished, suite, iptables, ...packages), { seconds: 3600 });
  renameSync(unfinished, root);
};

/** The image of test containers: this machine's busybox as a web server, which answers `/hostname` with its own. */
export const webImage = 'web';

export const importWebImage = async (host: Host): Promise<void> => {
  const archive = `${host.disk}/web.tar`;
  const pack = 'program=$(command -v busybox); tar -chf "$0" "$program" $(ldd "$program" | grep -o "/[^ ]*")';
  await run(['sh', '-c', pack, archive]);
  const command = JSON.stringify(['busybox', 'httpd', '-f', '-h', '/etc']);
  await host.run(`docker import --change 'CMD ${command}' - ${webImage}`, {
    input: createReadStream(archive),
  });
};

/** Makes an image on a host from some of its own programs, such as etcd or haproxy, with busybox for all other commands. */
export const importPrograms = async (
  host: Host,
  image: string,
  programs: readonly string[],
): Promise<void> => {
  await host.run(`root=$(mktemp -d)
    for name in busybox ${programs.join(' ')}; do
      program=$(command -v "$name")
      cp --parents -L "$program" $(ldd "$program" | grep -o '/[^ ]*') "$root"
    done
    mkdir -p "$root/bin" "$root/tmp"
    chroot "$root" "$(command -v busybox)" --install -s /bin
    tar -cC "$root" . | docker import - ${image}
    rm -r "$root"`);
};

/** Boots a single host in a lab of its own, and takes that down after the work. */
const onTemporaryHost = async (name: string, platform: Platform, work: (host: Host) => Promise<void>) => {
  const { version, system } = platform;
  const lab = new Lab(name);
  try {
    for (const host of await lab.create([
      { number: 1, name: 'template', version, system, networks: ['login'] },
    ])) {
      await host.boot();
      await work(host);
    }
  } finally {
    await lab.destroy();
  }
};

/** Loads the images on one host, and keeps the parts of Docker's folder that hold them. */
const unpackImages = async (platform: Platform, docker: string): Promise<void> => {
  const { version } = platform;
  rmSync(docker, { recursive: true, force: true });
  const unfinished = emptyFolder(`${docker}.part`);
  await onTemporaryHost(`template-${systemOf(platform)}`, platform, async (host) => {
    await host.loadImages(version);
    await host.run(`docker image inspect ${Object.values(imagesOf(version)).join(' ')} >/dev/null`);
    await importWebImage(host);
    await host.shutDown();
    for (const part of ['image', 'overlay2'])
      renameSync(`${host.disk}/docker/${part}`, `${unfinished}/${part}`);
  });
  renameSync(unfinished, docker);
};

const isNewerThanImages = (path: string, version: Version): boolean =>
  existsSync(path) && statSync(path).ctimeMs > statSync(filesOf(version).images).ctimeMs;

/** Makes those parts of a platform's template that are missing, or older than its images. */
export const prepareTemplate = async (platform: Platform): Promise<void> => {
  const { root, docker } = templateOf(platform);
  if (!existsSync(root)) await installDebian(platform, root);
  if (!existsSync(`${root}/usr/bin/etcd`))
    throw new Error(`The template ${root} is too old: it has no etcd. Take all labs down, and delete it.`);
  if (!isNewerThanImages(docker, platform.version)) await unpackImages(platform, docker);
};

/** Pushes the images of a release to the registry, unless it has them. The template of `platform` must be there. */
export const publishImages = async (version: Version, platform: Platform): Promise<void> => {
  const mark = `${registryStorage}/published-${version}`;
  if (isNewerThanImages(mark, version)) return;
  await onTemporaryHost(`publish-${version.replaceAll('.', '-')}`, platform, async (host) => {
    await host.loadImages(version);
    for (const image of Object.values(imagesOf(version))) await host.run(`docker push ${image}`);
  });
  writeFileSync(mark, '');
};
