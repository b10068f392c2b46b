import type { Millis } from '../base/time.ts';
import { needsOfUnit, pathOnHost } from '../cluster/host-layout.ts';
import type { HostConfig } from '../host/inventory.ts';
import { type Command, changes } from './command.ts';
import { quote } from './quote.ts';
import { scripts } from './scripts.ts';

/** Returns the full name of a unit: `weave` becomes `weave.service`. */
export const unitName = (unit: string): string =>
  /\.(?:service|target|socket|path|timer)$/.test(unit) ? unit : `${unit}.service`;

const SYSTEMCTL = 'exec systemctl "$@" </dev/null';

/** A start that a person has confirmed must not be refused for the unit's start limit. The unit is the last argument. */
const PAST_START_LIMIT = `for unit do :; done; systemctl reset-failed -- "$unit" </dev/null 2>/dev/null; ${SYSTEMCTL}`;

/** Returns a line for a person to paste, such as `systemctl start shop.service`. */
export const typedSystemctl = (...words: readonly string[]): string =>
  ['systemctl', ...words].map(quote).join(' ');

/** Returns a builder of `systemctl WORDS` for a host's unit, and for `more` units. */
const systemctl =
  (name: string, words: readonly string[], timeout: Millis, script = SYSTEMCTL) =>
  ({ unit }: HostConfig, more: readonly string[] = []): Command<'changes'> =>
    changes(name, script, [...words, '--', ...more, unitName(unit)], timeout, {
      says: typedSystemctl(...words, ...more, unitName(unit)),
    });

/**
 * Builds the command that enables and starts the unit, and the `targets` by which it starts at boot.
 * That takes 2 to 3 s, but the first start on a host may pull images.
 */
export const unitEnableNow = (peer: HostConfig, targets: readonly string[] = []): Command<'changes'> =>
  systemctl('unit-enable-now', ['enable', '--now'], 300_000, PAST_START_LIMIT)(peer, targets);

/** Builds the same for a host of a new cluster. The command may end while the unit still waits for other peers. */
export const unitFirstStart = (peer: HostConfig): Command<'changes'> => ({
  ...unitEnableNow(peer),
  script: scripts.unitFirstStart,
});

/** Builds `systemctl enable`: weave starts at boot, but not now. */
export const unitEnable = systemctl('unit-enable', ['enable'], 30_000);

/** Builds `systemctl start`, which takes about 2 s. */
export const unitStart = systemctl('unit-start', ['start'], 300_000, PAST_START_LIMIT);

/** The time limit of a restart, in ms. */
export const RESTART_TIME = 300_000;

/** Builds `systemctl restart`. Stop and start are one job of systemd, which ends it even if the connection breaks. */
export const unitRestart = systemctl('unit-restart', ['restart'], RESTART_TIME, PAST_START_LIMIT);

/** Builds `systemctl disable`: weave no longer starts at boot. A running weave keeps running. */
export const unitDisable = systemctl('unit-disable', ['disable'], 30_000);

/** Builds `systemctl stop`. The unit runs `weave stop`, which can take 46 s if weave's process is dead already. */
export const unitStop = systemctl('unit-stop', ['stop'], 120_000, scripts.unitStop);

/** Returns the text of the unit from the Weave Net guide for uniform fixed clusters, with the paths of this host. */
export const guideUnit = (
  peer: Pick<HostConfig, 'weave' | 'environmentFile' | 'layout'>,
  docker = '/usr/bin/docker',
): string => `[Unit]
Description=Weave Network
Documentation=http://docs.weave.works/weave/latest_release/
Requires=docker.service
After=docker.service
[Service]
EnvironmentFile=-${pathOnHost(peer.environmentFile, peer.layout?.root)}
ExecStartPre=${pathOnHost(peer.weave, peer.layout?.root)} launch --no-restart $PEERS
ExecStart=${docker} attach weave
ExecStop=${pathOnHost(peer.weave, peer.layout?.root)} stop
[Install]
WantedBy=multi-user.target
`;

/** Returns the text of the unit for a host that has none: the one in the config, or the documented one. */
export const unitText = (peer: HostConfig): string => peer.siteUnit?.text ?? guideUnit(peer);

/** Returns what `unitText` needs of a host, besides the weave script, which a change installs. */
export const needsOfNewUnit = (peer: HostConfig): readonly string[] =>
  needsOfUnit(unitText(peer)).filter(
    (name) => !name.endsWith('/weave') && name !== pathOnHost(peer.weave, peer.layout?.root),
  );

const PLAIN_PATH = /^\/[\w@+,./-]+$/;

/**
 * Whether the host's unit name and paths are safe to write into a unit file, where blanks, % and $ have a meaning. If
 * the config gives a unit of its own (`siteUnit`), only the name is checked.
 */
export const hasPlainUnitPaths = (peer: HostConfig): boolean =>
  /^[\w@.-]+$/.test(peer.unit) &&
  (peer.siteUnit !== null || (PLAIN_PATH.test(peer.environmentFile) && PLAIN_PATH.test(peer.weave)));
