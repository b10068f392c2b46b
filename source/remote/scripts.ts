import { assembleScript } from './assemble-script.ts';
import connectionInside from './scripts/connection/inside.sh' with { type: 'text' };
import connection from './scripts/connection.sh' with { type: 'text' };
import tombstoneAdd from './scripts/files/add-tombstone.sh' with { type: 'text' };
import fileCloseBackups from './scripts/files/close-backups.sh' with { type: 'text' };
import fileDeleteBackups from './scripts/files/delete-backups.sh' with { type: 'text' };
import tombstoneRemove from './scripts/files/remove-tombstones.sh' with { type: 'text' };
import fileWrite from './scripts/files/write.sh' with { type: 'text' };
import unitWrite from './scripts/files/write-unit.sh' with { type: 'text' };
import history from './scripts/history.sh' with { type: 'text' };
import hooksAfterStart from './scripts/hooks/after-start.sh' with { type: 'text' };
import hooksAround from './scripts/hooks/around.sh' with { type: 'text' };
import hooksDrain from './scripts/hooks/drain.sh' with { type: 'text' };
import hooksLaunchDrain from './scripts/hooks/launch-drain.sh' with { type: 'text' };
import hooksLaunchPatch from './scripts/hooks/launch-patch.sh' with { type: 'text' };
import hooksPatch from './scripts/hooks/patch.sh' with { type: 'text' };
import hooksPutBack from './scripts/hooks/put-back.sh' with { type: 'text' };
import jobLaunch from './scripts/job/launch.sh' with { type: 'text' };
import jobRun from './scripts/job/run.sh' with { type: 'text' };
import libBackups from './scripts/lib/backups.sh' with { type: 'text' };
import libDocker from './scripts/lib/docker.sh' with { type: 'text' };
import libDockerError from './scripts/lib/docker-error.sh' with { type: 'text' };
import libDownload from './scripts/lib/download.sh' with { type: 'text' };
import libEdit from './scripts/lib/edit.sh' with { type: 'text' };
import libExportSettings from './scripts/lib/export-settings.sh' with { type: 'text' };
import libFlush from './scripts/lib/flush.sh' with { type: 'text' };
import libHookDrain from './scripts/lib/hook-drain.sh' with { type: 'text' };
import libHookFiles from './scripts/lib/hook-files.sh' with { type: 'text' };
import libHookNote from './scripts/lib/hook-note.sh' with { type: 'text' };
import libHookReturn from './scripts/lib/hook-return.sh' with { type: 'text' };
import libHookRun from './scripts/lib/hook-run.sh' with { type: 'text' };
import libHookSetup from './scripts/lib/hook-setup.sh' with { type: 'text' };
import libIdleSystemd from './scripts/lib/idle-systemd.sh' with { type: 'text' };
import libInScope from './scripts/lib/in-scope.sh' with { type: 'text' };
import libInWeave from './scripts/lib/in-weave.sh' with { type: 'text' };
import libIsTimeout from './scripts/lib/is-timeout.sh' with { type: 'text' };
import libKeep from './scripts/lib/keep.sh' with { type: 'text' };
import libLabel from './scripts/lib/label.sh' with { type: 'text' };
import libLockChecksum from './scripts/lib/lock-checksum.sh' with { type: 'text' };
import libLockFolder from './scripts/lib/lock-folder.sh' with { type: 'text' };
import libLockHoldsLease from './scripts/lib/lock-holds-lease.sh' with { type: 'text' };
import libLockIsLease from './scripts/lib/lock-is-lease.sh' with { type: 'text' };
import libLockRecord from './scripts/lib/lock-record.sh' with { type: 'text' };
import libLockRetry from './scripts/lib/lock-retry.sh' with { type: 'text' };
import libLockSwap from './scripts/lib/lock-swap.sh' with { type: 'text' };
import libLockUsable from './scripts/lib/lock-usable.sh' with { type: 'text' };
import libModules from './scripts/lib/modules.sh' with { type: 'text' };
import libPath from './scripts/lib/path.sh' with { type: 'text' };
import libProgramFailed from './scripts/lib/program-failed.sh' with { type: 'text' };
import libReason from './scripts/lib/reason.sh' with { type: 'text' };
import libRequestReport from './scripts/lib/request-report.sh' with { type: 'text' };
import libReset from './scripts/lib/reset.sh' with { type: 'text' };
import libRules from './scripts/lib/rules.awk' with { type: 'text' };
import libStartUnits from './scripts/lib/start-units.sh' with { type: 'text' };
import libStopUnit from './scripts/lib/stop-unit.sh' with { type: 'text' };
import libTimeLimit from './scripts/lib/time-limit.sh' with { type: 'text' };
import libTombstones from './scripts/lib/tombstones.sh' with { type: 'text' };
import libUnitOverride from './scripts/lib/unit-override.sh' with { type: 'text' };
import libUpgrade from './scripts/lib/upgrade.sh' with { type: 'text' };
import libUptime from './scripts/lib/uptime.sh' with { type: 'text' };
import libWeaveCurl from './scripts/lib/weave-curl.sh' with { type: 'text' };
import libWeaveSettings from './scripts/lib/weave-settings.sh' with { type: 'text' };
import libWeaveSetup from './scripts/lib/weave-setup.sh' with { type: 'text' };
import libWithin from './scripts/lib/within.sh' with { type: 'text' };
import libWrite from './scripts/lib/write.sh' with { type: 'text' };
import linkLog from './scripts/link-log.sh' with { type: 'text' };
import lockFence from './scripts/lock/fence.sh' with { type: 'text' };
import lockKeepList from './scripts/lock/keep-list.sh' with { type: 'text' };
import lockLease from './scripts/lock/lease.sh' with { type: 'text' };
import lockLeaseLaunch from './scripts/lock/lease-launch.sh' with { type: 'text' };
import lockRead from './scripts/lock/read.sh' with { type: 'text' };
import lockReadNotice from './scripts/lock/read-notice.sh' with { type: 'text' };
import lockRelease from './scripts/lock/release.sh' with { type: 'text' };
import probeAccess from './scripts/probe/access.sh' with { type: 'text' };
import probeApplicationsAwk from './scripts/probe/applications.awk' with { type: 'text' };
import probeApplications from './scripts/probe/applications.sh' with { type: 'text' };
import probeBridgeAwk from './scripts/probe/bridge.awk' with { type: 'text' };
import probeBridge from './scripts/probe/bridge.sh' with { type: 'text' };
import probeBridgeInputAwk from './scripts/probe/bridge-input.awk' with { type: 'text' };
import probeBridgeProcAwk from './scripts/probe/bridge-proc.awk' with { type: 'text' };
import changesAwk from './scripts/probe/changes.awk' with { type: 'text' };
import probeCommon from './scripts/probe/common.sh' with { type: 'text' };
import probeContainer from './scripts/probe/container.sh' with { type: 'text' };
import containersAwk from './scripts/probe/containers.awk' with { type: 'text' };
import probeCopies from './scripts/probe/copies.sh' with { type: 'text' };
import probeDocker from './scripts/probe/docker.sh' with { type: 'text' };
import probeEnvironmentAwk from './scripts/probe/environment.awk' with { type: 'text' };
import probeEnvironment from './scripts/probe/environment.sh' with { type: 'text' };
import probeFirewallAwk from './scripts/probe/firewall.awk' with { type: 'text' };
import probeFirewallSimulateAwk from './scripts/probe/firewall-simulate.awk' with { type: 'text' };
import probeHexAwk from './scripts/probe/hex.awk' with { type: 'text' };
import probeHooks from './scripts/probe/hooks.sh' with { type: 'text' };
import probeImages from './scripts/probe/images.sh' with { type: 'text' };
import probeInspect from './scripts/probe/inspect.sh' with { type: 'text' };
import probeIpsecAwk from './scripts/probe/ipsec.awk' with { type: 'text' };
import probeIpsecSh from './scripts/probe/ipsec.sh' with { type: 'text' };
import probeKernel from './scripts/probe/kernel.sh' with { type: 'text' };
import probeLockFolders from './scripts/probe/lock-folders.sh' with { type: 'text' };
import probeNetwork from './scripts/probe/network.sh' with { type: 'text' };
import probeOriginsAwk from './scripts/probe/origins.awk' with { type: 'text' };
import probePlacement from './scripts/probe/placement.sh' with { type: 'text' };
import probePorts from './scripts/probe/ports.sh' with { type: 'text' };
import probeReadOnlyAwk from './scripts/probe/read-only.awk' with { type: 'text' };
import probeReady from './scripts/probe/ready.sh' with { type: 'text' };
import probeRedactAwk from './scripts/probe/redact.awk' with { type: 'text' };
import probeReuse from './scripts/probe/reuse.sh' with { type: 'text' };
import probeRules from './scripts/probe/rules.sh' with { type: 'text' };
import probeScrubAwk from './scripts/probe/scrub.awk' with { type: 'text' };
import probeSocketsAwk from './scripts/probe/sockets.awk' with { type: 'text' };
import probeSockets from './scripts/probe/sockets.sh' with { type: 'text' };
import probeStart from './scripts/probe/start.sh' with { type: 'text' };
import probeStartCommandsAwk from './scripts/probe/start-commands.awk' with { type: 'text' };
import probeTrial from './scripts/probe/trial.sh' with { type: 'text' };
import probeUnitAwk from './scripts/probe/unit.awk' with { type: 'text' };
import probeUnit from './scripts/probe/unit.sh' with { type: 'text' };
import probeUnitCommandsAwk from './scripts/probe/unit-commands.awk' with { type: 'text' };
import probeUnitValuesAwk from './scripts/probe/unit-values.awk' with { type: 'text' };
import probeUnitWordsAwk from './scripts/probe/unit-words.awk' with { type: 'text' };
import probe from './scripts/probe.sh' with { type: 'text' };
import probeExtended from './scripts/probe-extended.sh' with { type: 'text' };
import reboot from './scripts/reboot.sh' with { type: 'text' };
import report from './scripts/report.sh' with { type: 'text' };
import reportInContainer from './scripts/report-in-container.sh' with { type: 'text' };
import stamps from './scripts/stamps.sh' with { type: 'text' };
import trafficEndpoint from './scripts/traffic/endpoint.sh' with { type: 'text' };
import traffic from './scripts/traffic/start-endpoint.sh' with { type: 'text' };
import trace from './scripts/traffic/start-trace.sh' with { type: 'text' };
import traceAwk from './scripts/traffic/trace.awk' with { type: 'text' };
import traceInWeave from './scripts/traffic/trace.sh' with { type: 'text' };
import imagesLoad from './scripts/upgrade/images-load.sh' with { type: 'text' };
import imagesPull from './scripts/upgrade/images-pull.sh' with { type: 'text' };
import imagesSend from './scripts/upgrade/images-send.sh' with { type: 'text' };
import scriptPlace from './scripts/upgrade/script-place.sh' with { type: 'text' };
import scriptPreview from './scripts/upgrade/script-preview.sh' with { type: 'text' };
import scriptSwap from './scripts/upgrade/script-swap.sh' with { type: 'text' };
import bridgeMtu from './scripts/weave/bridge-mtu.sh' with { type: 'text' };
import unitFirstStart from './scripts/weave/first-start.sh' with { type: 'text' };
import weaveKeepAdded from './scripts/weave/keep-added.sh' with { type: 'text' };
import weaveKeepUnits from './scripts/weave/keep-units.sh' with { type: 'text' };
import weavePrime from './scripts/weave/prime.sh' with { type: 'text' };
import weaveReset from './scripts/weave/reset.sh' with { type: 'text' };
import weaveRestart from './scripts/weave/restart.sh' with { type: 'text' };
import weaveRestore from './scripts/weave/restore.sh' with { type: 'text' };
import weaveRevive from './scripts/weave/revive.sh' with { type: 'text' };
import weaveRmpeer from './scripts/weave/rmpeer.sh' with { type: 'text' };
import weaveStop from './scripts/weave/stop.sh' with { type: 'text' };
import unitStop from './scripts/weave/stop-unit.sh' with { type: 'text' };
import unitTakeOver from './scripts/weave/take-over.sh' with { type: 'text' };
import weaveTargets from './scripts/weave/targets.sh' with { type: 'text' };
import weaveWipe from './scripts/weave/wipe.sh' with { type: 'text' };

/** The files that scripts include, by their path in `scripts/`. */
const includes = {
  'connection/inside.sh': connectionInside,
  'hooks/drain.sh': hooksDrain,
  'hooks/patch.sh': hooksPatch,
  'job/run.sh': jobRun,
  'lib/keep.sh': libKeep,
  'lib/lock-usable.sh': libLockUsable,
  'probe/lock-folders.sh': probeLockFolders,
  'lib/start-units.sh': libStartUnits,
  'lib/docker-error.sh': libDockerError,
  'lib/download.sh': libDownload,
  'lib/edit.sh': libEdit,
  'lib/docker.sh': libDocker,
  'lib/export-settings.sh': libExportSettings,
  'lib/hook-drain.sh': libHookDrain,
  'lib/hook-files.sh': libHookFiles,
  'lib/hook-note.sh': libHookNote,
  'lib/hook-return.sh': libHookReturn,
  'lib/hook-run.sh': libHookRun,
  'lib/hook-setup.sh': libHookSetup,
  'lib/idle-systemd.sh': libIdleSystemd,
  'lib/in-scope.sh': libInScope,
  'lib/backups.sh': libBackups,
  'lib/flush.sh': libFlush,
  'lib/label.sh': libLabel,
  'lib/in-weave.sh': libInWeave,
  'lib/is-timeout.sh': libIsTimeout,
  'lib/lock-checksum.sh': libLockChecksum,
  'lib/lock-folder.sh': libLockFolder,
  'lib/lock-holds-lease.sh': libLockHoldsLease,
  'lib/lock-is-lease.sh': libLockIsLease,
  'lib/lock-record.sh': libLockRecord,
  'lib/lock-retry.sh': libLockRetry,
  'lib/lock-swap.sh': libLockSwap,
  'lib/modules.sh': libModules,
  'lib/path.sh': libPath,
  'lib/program-failed.sh': libProgramFailed,
  'lib/reason.sh': libReason,
  'lib/request-report.sh': libRequestReport,
  'lib/reset.sh': libReset,
  'lib/rules.awk': libRules,
  'lib/stop-unit.sh': libStopUnit,
  'lib/time-limit.sh': libTimeLimit,
  'lib/within.sh': libWithin,
  'lib/tombstones.sh': libTombstones,
  'lib/unit-override.sh': libUnitOverride,
  'lib/upgrade.sh': libUpgrade,
  'lib/uptime.sh': libUptime,
  'lib/weave-curl.sh': libWeaveCurl,
  'lib/weave-settings.sh': libWeaveSettings,
  'lib/weave-setup.sh': libWeaveSetup,
  'lib/write.sh': libWrite,
  'lock/lease.sh': lockLease,
  'probe.sh': probe,
  'probe/bridge-input.awk': probeBridgeInputAwk,
  'probe/bridge-proc.awk': probeBridgeProcAwk,
  'probe/bridge.awk': probeBridgeAwk,
  'probe/changes.awk': changesAwk,
  'probe/containers.awk': containersAwk,
  'probe/bridge.sh': probeBridge,
  'probe/common.sh': probeCommon,
  'probe/access.sh': probeAccess,
  'probe/container.sh': probeContainer,
  'probe/docker.sh': probeDocker,
  'probe/environment.awk': probeEnvironmentAwk,
  'probe/environment.sh': probeEnvironment,
  'probe/firewall-simulate.awk': probeFirewallSimulateAwk,
  'probe/firewall.awk': probeFirewallAwk,
  'probe/applications.awk': probeApplicationsAwk,
  'probe/applications.sh': probeApplications,
  'probe/hex.awk': probeHexAwk,
  'probe/sockets.awk': probeSocketsAwk,
  'probe/copies.sh': probeCopies,
  'probe/placement.sh': probePlacement,
  'probe/sockets.sh': probeSockets,
  'probe/hooks.sh': probeHooks,
  'probe/ready.sh': probeReady,
  'probe/images.sh': probeImages,
  'probe/inspect.sh': probeInspect,
  'probe/ipsec.awk': probeIpsecAwk,
  'probe/ipsec.sh': probeIpsecSh,
  'probe/kernel.sh': probeKernel,
  'probe/ports.sh': probePorts,
  'probe/network.sh': probeNetwork,
  'probe/read-only.awk': probeReadOnlyAwk,
  'probe/redact.awk': probeRedactAwk,
  'probe/reuse.sh': probeReuse,
  'probe/origins.awk': probeOriginsAwk,
  'probe/rules.sh': probeRules,
  'probe/scrub.awk': probeScrubAwk,
  'probe/start-commands.awk': probeStartCommandsAwk,
  'probe/start.sh': probeStart,
  'probe/trial.sh': probeTrial,
  'probe/unit-commands.awk': probeUnitCommandsAwk,
  'probe/unit-values.awk': probeUnitValuesAwk,
  'probe/unit-words.awk': probeUnitWordsAwk,
  'probe/unit.awk': probeUnitAwk,
  'probe/unit.sh': probeUnit,
  'report-in-container.sh': reportInContainer,
  'traffic/endpoint.sh': trafficEndpoint,
  'traffic/trace.awk': traceAwk,
  'traffic/trace.sh': traceInWeave,
};

/** Makes a script self-contained: it gets the common PATH, and the text of the files that it includes. */
const assemble = (text: string): string => assembleScript(libPath + text, includes);

/**
 * The shell scripts as they are sent to hosts.
 * The header of each file describes its arguments, output and exit codes.
 */
export const scripts = {
  bridgeMtu: assemble(bridgeMtu),
  connection: assemble(connection),
  fileCloseBackups: assemble(fileCloseBackups),
  fileDeleteBackups: assemble(fileDeleteBackups),
  fileWrite: assemble(fileWrite),
  history: assemble(history),
  hooksAfterStart: assemble(hooksAfterStart),
  hooksAround: assemble(hooksAround),
  hooksDrain: assemble(hooksLaunchDrain),
  hooksPatch: assemble(hooksLaunchPatch),
  reboot: assemble(reboot),
  hooksPutBack: assemble(hooksPutBack),
  jobLaunch: assemble(jobLaunch),
  linkLog: assemble(linkLog),
  imagesLoad: assemble(imagesLoad),
  imagesPull: assemble(imagesPull),
  imagesSend: assemble(imagesSend),
  lockFence: assemble(lockFence),
  lockLeaseLaunch: assemble(lockLeaseLaunch),
  lockRead: assemble(lockRead),
  lockReadNotice: assemble(lockReadNotice),
  lockKeepList: assemble(lockKeepList),
  lockRelease: assemble(lockRelease),
  probeExtended: assemble(probeExtended),
  probe: assemble(probe),
  report: assemble(report),
  scriptPlace: assemble(scriptPlace),
  scriptPreview: assemble(scriptPreview),
  scriptSwap: assemble(scriptSwap),
  stamps: assemble(stamps),
  tombstoneAdd: assemble(tombstoneAdd),
  tombstoneRemove: assemble(tombstoneRemove),
  trace: assemble(trace),
  traffic: assemble(traffic),
  unitFirstStart: assemble(unitFirstStart),
  unitStop: assemble(unitStop),
  unitTakeOver: assemble(unitTakeOver),
  unitWrite: assemble(unitWrite),
  weaveKeepUnits: assemble(weaveKeepUnits),
  weaveKeepAdded: assemble(weaveKeepAdded),
  weavePrime: assemble(weavePrime),
  weaveReset: assemble(weaveReset),
  weaveRestart: assemble(weaveRestart),
  weaveRestore: assemble(weaveRestore),
  weaveRevive: assemble(weaveRevive),
  weaveRmpeer: assemble(weaveRmpeer),
  weaveStop: assemble(weaveStop),
  weaveTargets: assemble(weaveTargets),
  weaveWipe: assemble(weaveWipe),
} as const;
