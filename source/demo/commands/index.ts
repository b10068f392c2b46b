import type { StandIn } from './command.ts';
import { curl } from './curl.ts';
import { docker } from './docker.ts';
import { aptCache, getent, hostname, ip, iptables, journalctl } from './host.ts';
import { systemctl } from './systemctl.ts';
import { weave } from './weave.ts';

/** The programs of a host that the demo replaces. All others are the real ones of this machine. */
export const standIns: Readonly<Record<string, StandIn>> = {
  'apt-cache': aptCache,
  curl,
  docker,
  getent,
  hostname,
  ip,
  iptables,
  journalctl,
  systemctl,
  weave,
};
