import type { Millis } from '../base/time.ts';
import { ownPath } from '../cluster/layout.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';

/** `weave` becomes `weave.service`. */
export const unitName = (unit: string): string =>
  /\.(?:service|target|socket|path|timer)$/.test(unit) ? unit : `${unit}.service`;

const systemctl =
  (name: string, words: readonly string[], timeout: Millis) =>
  ({ unit }: HostConfig, more: readonly string[] = []): Command<'changes'> =>
    changes(name, 'exec systemctl "$@" </dev/null', [...words, '--', ...more, unitName(unit)], timeout, {
      says: ['systemctl', ...words, ...more, unitName(unit)].join(' '),
    });

/** Enables and starts the unit, and the `targets` by which it starts at boot. That takes 2 to 3 s, but the first start on a host may pull images. */
export const unitEnableNow = (peer: HostConfig, targets: readonly string[] = []): Command<'changes'> =>
  systemctl('unit-enable-now', ['enable', '--now'], 300_000)(peer, targets);

/** Starts weave at boot, but not now. */
export const unitEnable = systemctl('unit-enable', ['enable'], 30_000);

/** Takes about 2 s. */
export const unitStart = systemctl('unit-start', ['start'], 300_000);

/** Doesn't start weave at boot. A running weave keeps running. */
export const unitDisable = systemctl('unit-disable', ['disable'], 30_000);

/** Runs `weave stop`. That can take 46 s if the weaver process is dead already. */
export const unitStop = systemctl('unit-stop', ['stop'], 120_000);

/** The unit from the Weave Net guide for uniform fixed clusters, with the paths of this host. */
export const guideUnit = (
  peer: Pick<HostConfig, 'weave' | 'environmentFile' | 'layout'>,
  docker = '/usr/bin/docker',
): string => `[Unit]
Description=Weave Network
Documentation=http://docs.weave.works/weave/latest_release/
Requires=docker.service
After=docker.service
[Service]
EnvironmentFile=-${ownPath(peer.environmentFile, peer.layout?.root)}
ExecStartPre=${ownPath(peer.weave, peer.layout?.root)} launch --no-restart $PEERS
ExecStart=${docker} attach weave
ExecStop=${ownPath(peer.weave, peer.layout?.root)} stop
[Install]
WantedBy=multi-user.target
`;

/** The unit for a host that has none: the one in the config, or the documented one. */
export const unitText = (peer: HostConfig): string => peer.siteUnit?.text ?? guideUnit(peer);

const PLAIN_PATH = /^\/[\w@+,./-]+$/;

/** Whether the documented unit can have the paths of this host. Blanks, % and $ would have a meaning for systemd. */
export const unitPathsArePlain = (peer: HostConfig): boolean =>
  /^[\w@.-]+$/.test(peer.unit) &&
  (peer.siteUnit !== null || (PLAIN_PATH.test(peer.environmentFile) && PLAIN_PATH.test(peer.weave)));
