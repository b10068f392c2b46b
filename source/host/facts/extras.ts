/**
 * What the probe reads only if a change asks for it, because it is slow or reveals secrets. The probe looks for each
 * word as a substring, so none may contain another.
 */
export const EXTRAS = [
  'attached', // The restart policies of the containers, and what `weave ps` adds. It starts a short-lived container.
  'names', // All names that the peer has in weaveDNS, and the host names of its containers.
  'starts', // What decides whether weave can start: images, disk space, the versions of systemd and iptables.
  'trial', // A run of the weave script that changes nothing. It starts a short-lived container.
  'upgrade', // The installed, new and old weave scripts, and the images with their architecture.
  'packages', // Which Docker an update would install.
  'launch', // The arguments and the password of the running weave, to write a unit for it, and the ports in use.
  'ssh', // The addresses at both ends of the SSH connection.
  'job', // The record of the host's last job.
  'applications', // The units around weave's, the clients of its proxy, and the health of containers.
  'sockets', // Whom the containers are connected to.
  'ready', // A run of the site's hook of that name.
  'placement', // The fixed addresses and the volumes of the containers.
  'copies', // The files beside weave's that have its password.
] as const;
export type Extra = (typeof EXTRAS)[number];
