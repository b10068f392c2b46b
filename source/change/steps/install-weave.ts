import { memoize } from '../../base/memoize.ts';
import { listHosts } from '../../base/text/formatting.ts';
import { hostRef, type Message, msg } from '../../base/text/message.ts';
import { knownValue } from '../../host/facts/known.ts';
import { displayPath } from '../../host/files/unit-directives.ts';
import type { HostFacts } from '../../host/host-facts.ts';
import type { HostAddress, HostConfig } from '../../host/inventory.ts';
import { withWeaveScript } from '../../host/predicted-facts.ts';
import {
  imageNames,
  isImageName,
  mostCommonRelease,
  parseRelease,
  type Release,
} from '../../host/release.ts';
import { launchVariable } from '../../host/startup/startup.ts';
import { EXIT_HOST_UNCHANGED, installScript, type ScriptSource } from '../../remote/upgrade.ts';
import {
  type Check,
  type CheckContext,
  check,
  combineChecks,
  mandatoryCheck,
  readsOn,
  withReads,
} from '../checks/check.ts';
import { lookUpHost, UNKNOWN_HOST } from '../checks/host-lookup.ts';
import { canRunAsRoot } from '../checks/hosts.ts';
import {
  scriptDestination,
  scriptInstalled,
  usableScript,
  warnOfPullOnly,
} from '../checks/service/installation.ts';
import type { CopySourceLookup } from '../checks/service/obstacles.ts';
import { hasRoomForImages, type ImageSet, imagesMissingOnHost } from '../checks/service/upgrade.ts';
import { defineState, listField, type SavedState } from '../saved-state.ts';
import { commandAction } from './action.ts';
import { step } from './builders.ts';
import { withPredictedFacts } from './look-ahead.ts';
import { hostAddresses, type Step } from './step.ts';
import { nothingToUndo } from './undo.ts';
import { copyImagesStep, donorReads, pullImagesStep, scriptFromDonor } from './upgrade-supply.ts';
import { writeError } from './written-files.ts';

// Installs weave on new hosts: the `weave` shell script, and the Docker images that it launches. The pre-check, which
// is the first step of a change, saves what each host lacks (`Needs`). The later steps are built from these needs.
// A `Release` identifies a script by its version, its sha256 and the Docker Hub account (`owner`) of its images.
// A new host also gets a copy of another host's settings, which may override the account and version of the images.
// Installing shares code with upgrading, so the scripts and images that a host has are in `facts.upgrade`.

/** Which hosts need weave, and where it comes from. `run` is the id of the run. */
type InstallOptions = {
  readonly run: string;
  readonly hosts: readonly HostConfig[];
  /** The other hosts that can supply the script and the images. A new cluster may have none. */
  readonly peers: readonly HostConfig[];
  /** Returns the scripts that are right for a new host. A host that has none of them gets the most common one. */
  readonly rightScripts: (context: CheckContext) => readonly Release[];
  /** Returns the host whose settings are copied, which may choose other images than the script does. */
  readonly chooseCopySource: CopySourceLookup;
  /** Where the script comes from, if a person has named a file or a download. */
  readonly given?: ScriptSource;
};

/** What the new hosts lack, as the pre-check finds it. */
type Needs = {
  readonly release: Release;
  readonly needScript: readonly HostAddress[];
  readonly needImages: readonly HostAddress[];
  /** `[DOCKERHUB_USER, WEAVE_VERSION]` of the copied settings, as it is stored. Each is empty if it is not set. */
  readonly imageSettings: readonly string[];
};

const needsState = defineState({
  release: listField('install-release'),
  needScript: listField('install-script'),
  needImages: listField('install-images'),
  imageSettings: listField('install-settings'),
});

/** Reads the needs from the saved state; null if no host lacks anything. */
const savedNeeds = (saved: SavedState): Needs | null => {
  const {
    release: words = [],
    needScript = [],
    needImages = [],
    imageSettings = [],
  } = needsState.read(saved);
  const release = parseRelease(words);
  return release && { release, needScript, needImages, imageSettings };
};

/** Returns the images that a host will launch. The copied settings take precedence over the defaults of its script. */
const imagesToLaunch = (
  release: Release,
  imageSettings: Needs['imageSettings'],
  getsNewScript: boolean,
): ImageSet => {
  const [dockerHubUser, weaveVersion] = imageSettings;
  return {
    version: weaveVersion || release.version,
    names: (onHost) => {
      const script = getsNewScript ? release : (onHost?.scripts.installed ?? release);
      return imageNames(dockerHubUser || script.owner, weaveVersion || script.version);
    },
  };
};

const imagesFor = (id: HostAddress, { release, imageSettings, needScript }: Needs): ImageSet =>
  imagesToLaunch(release, imageSettings, needScript.includes(id));

/** Returns the `imageSettings` of the host whose settings are copied. An invalid value counts as not set. */
function imageSettingsOf(source: HostFacts | null): readonly string[] {
  const validOrEmpty = (value: string | null | undefined) => (value && isImageName(value) ? value : '');
  const dockerHubUser = knownValue(source?.upgrade)?.owner;
  const weaveVersion = source && launchVariable(source, 'WEAVE_VERSION');
  return [validOrEmpty(dockerHubUser), validOrEmpty(weaveVersion)];
}

/**
 * Compares what the new hosts have with what they need. Returns null if they lack nothing, or no script is
 * known to be right.
 */
const findNeeds = (
  context: CheckContext,
  { hosts, rightScripts, chooseCopySource }: InstallOptions,
): Needs | null => {
  const scripts = rightScripts(context);
  const release = mostCommonRelease(scripts);
  if (!release) return null;
  const source = lookUpHost(context, chooseCopySource(context) ?? UNKNOWN_HOST).facts;
  const imageSettings = imageSettingsOf(source);

  const needScript: HostAddress[] = [];
  const needImages: HostAddress[] = [];
  for (const host of hosts) {
    const id = host.address;
    const { facts } = lookUpHost(context, id);
    if (!facts?.upgrade.known) continue;

    const script = usableScript(host, facts);
    const getsNewScript = !scripts.some(({ digest }) => digest === script?.digest);
    if (getsNewScript) needScript.push(id);

    const images = imagesToLaunch(release, imageSettings, getsNewScript);
    if (imagesMissingOnHost(facts.upgrade.value, images).length > 0) needImages.push(id);
  }
  if (needScript.length === 0 && needImages.length === 0) return null;
  return { release, needScript, imageSettings, needImages };
};

/** Returns the facts of a host as they will be with the script of this release. */
const withScript = (host: HostConfig, facts: HostFacts, { version }: Release): HostFacts => {
  const destination = scriptDestination(host, facts);
  // `detect` has 'weave' if the config gives no path for the script, so that it must be detected on the host.
  const isPathConfigured = !host.detect?.includes('weave');
  // The unit may reach a configured path through a symlink, as /bin/weave is /usr/bin/weave.
  const mayBeLinked = (path: string) => isPathConfigured && path.endsWith('/weave');
  return withWeaveScript(facts, version, (path) => path === destination || mayBeLinked(path));
};

/** Returns the step that installs the script on a new host. A script that is there already stays as a backup. */
const installScriptStep = (host: HostConfig, release: Release, options: InstallOptions): Step => {
  const { run, given, peers, hosts } = options;
  const id = host.address;
  const donors = [...peers, ...hosts];
  const source = (context: CheckContext) => {
    // The script's text is used if this console has it. A copy from a host comes next, and a download last.
    if (given?.input) return given;
    // With `place: 'new'`, a donor may supply its installed script, or a `weave.new` that an upgrade has staged.
    return scriptFromDonor(context, donors, { ...release, place: 'new' }) ?? given;
  };
  const command = (context: CheckContext) => {
    const { facts } = lookUpHost(context, id);
    const from = source(context);
    return facts && from
      ? installScript(host, scriptDestination(host, facts), release.digest, run, from)
      : null;
  };
  return step({
    id: `script:${id}`,
    title: msg`Install the weave script on ${hostRef(id)}`,
    label: 'install script',
    why: `It is installed only if it has sha256 ${release.digest}.`,
    on: id,
    abandon: { safe: 'always' },
    preconditions: [
      ...canRunAsRoot(id),
      withReads(
        // `mayBeOld`: the last readings of the hosts that may supply the script are good enough.
        donorReads(donors, { mayBeOld: true }),
        mandatoryCheck('script-source', 'The script is at hand', (context) => {
          if (source(context)) return null;
          return `No host that answers has the script of weave ${release.version}. Pause, then start this change again.`;
        }),
      ),
    ],
    action: commandAction(command, {
      unchanged: [EXIT_HOST_UNCHANGED],
      predict: (facts) => withScript(host, facts, release),
    }),
    postconditions: [scriptInstalled(host, release)],
    undo: nothingToUndo('weave does not run there yet'),
  });
};

/** Returns the steps that supply what the hosts lack. One confirmation covers them all. */
const installSteps = (needs: Needs, options: InstallOptions): readonly Step[] => {
  const { release, needScript, needImages } = needs;
  const { hosts, peers } = options;
  const hostsAmong = (ids: readonly HostAddress[]) => hosts.filter(({ address }) => ids.includes(address));
  /** Returns the images that a host still lacks, and the hosts (`donors`) from which they may be copied. */
  const imageSupplyFor = ({ address }: HostConfig) => {
    const images = imagesFor(address, needs);
    const missing: ImageSet['names'] = (onHost) => (onHost ? imagesMissingOnHost(onHost, images) : []);
    return { images: { ...images, names: missing }, donors: [...peers, ...hosts] };
  };
  const names = listHosts(hostAddresses(hostsAmong([...needScript, ...needImages])));
  const group = {
    id: 'install',
    title: () => msg`Install weave ${release.version} on ${names}`,
    label: () => 'install weave',
  };
  const why = "Nothing starts yet. Images that can't be pulled are copied through this console instead.";
  return [
    ...hostsAmong(needScript).map((host) => installScriptStep(host, release, options)),
    ...hostsAmong(needImages).map((host) => pullImagesStep(host, imageSupplyFor(host))),
    ...hostsAmong(needImages).map((host) => copyImagesStep(host, imageSupplyFor(host), { mayBeOld: true })),
  ].map((installStep) => ({
    ...installStep,
    group,
    why: needImages.length > 0 ? why : installStep.why,
    undo: nothingToUndo('weave does not run there yet'),
  }));
};

/** Checks by the trial write that a host can take the script. The usual folder is read-only on Flatcar. */
const scriptCanBeWritten = (host: HostConfig): Check =>
  check('script-writable', 'The weave script can be written', (context) => {
    const { facts } = lookUpHost(context, host.address);
    // A unit may name another place than the one that was tried.
    if (!facts || !scriptDestination(host, facts).endsWith(host.weave)) return null;
    const error = writeError(facts, host.weave);
    if (error === null) return null;
    return msg`The weave script can't be installed as ${displayPath(host.weave)} on ${hostRef(host.address)}. A trial write failed: “${error}”. Fix that, or set "weave" in the config to another path, such as /opt/bin/weave.`;
  });

/** Returns the lines of the plan that say what is installed, and which scripts make way for it. */
const describeNeeds = (context: CheckContext, needs: Needs): readonly Message[] => {
  const { release, needScript, needImages } = needs;
  const replaced = needScript.filter((id) => lookUpHost(context, id).facts?.scriptVersion.known);
  const lines: Message[] = [];
  if (needScript.length > 0)
    lines.push(
      msg`Script for ${listHosts(needScript)}: weave ${release.version}`,
      `sha256: ${release.digest}`,
    );
  if (replaced.length > 0)
    lines.push(
      msg`It replaces another weave script on ${listHosts(replaced)}, which stays beside it as a backup.`,
    );
  if (needImages.length > 0)
    lines.push(msg`Images for ${listHosts(needImages)}: pulled, or else copied from a host that has them.`);
  return lines;
};

/**
 * Returns the checks, saved state, steps and plan text with which a change installs weave on new hosts.
 *
 * Put these steps before the steps that copy the config files. A resumed change repeats its pre-check if the files are
 * yet to be copied, so the script to install is then chosen again instead of being trusted from the saved state.
 */
export const installWeave = (options: InstallOptions) => {
  const { hosts, peers } = options;
  const needsNow = memoize((context: CheckContext) => findNeeds(context, options));
  const contextAfterInstall = memoize((context: CheckContext): CheckContext => {
    const needs = needsNow(context);
    const changed = new Map<HostAddress, HostFacts>();
    for (const host of hosts) {
      const { facts } = lookUpHost(context, host.address);
      if (facts && needs?.needScript.includes(host.address))
        changed.set(host.address, withScript(host, facts, needs.release));
    }
    return withPredictedFacts(context, changed);
  });
  const canInstall = combineChecks('can-install', 'What is missing of weave can be installed', (context) => {
    const needs = needsNow(context);
    if (needs === null) return [];
    // A Docker that doesn't answer has a check of its own.
    const withDocker = needs.needImages.filter((id) => lookUpHost(context, id).container !== null);
    const imageChecks = withDocker.flatMap((id) => {
      const images = imagesFor(id, needs);
      const room = hasRoomForImages([id], images);
      return peers.length === 0 ? room : [room, warnOfPullOnly(context, id, images, peers)];
    });
    const withoutScript = hosts.filter(({ address }) => needs.needScript.includes(address));
    return [...withoutScript.map(scriptCanBeWritten), ...imageChecks];
  });
  const reads = [
    ...readsOn(hostAddresses(peers), 'upgrade'),
    ...readsOn(hostAddresses(hosts), 'starts', 'upgrade'),
    ...hosts.map(({ address, weave }) => ({ host: address, writes: weave })),
  ];
  return {
    /**
     * Makes `checks` judge the hosts as if the script were installed already, and adds the check that the missing
     * script and images can be installed.
     */
    preconditions: (checks: readonly Check[]): readonly Check[] => [
      ...checks.map(
        (check): Check => ({ ...check, run: (context) => check.run(contextAfterInstall(context)) }),
      ),
      withReads(reads, canInstall),
    ],
    /** Returns what the pre-check saves. After a resume, it replaces what was saved before. */
    saveState: (context: CheckContext): SavedState => {
      const needs = needsNow(context);
      // An empty release clears the needs that were saved before.
      if (needs === null) return savedNeeds(context.saved) ? needsState.write({ release: [] }) : {};
      const { version, digest, owner } = needs.release;
      return needsState.write({ ...needs, release: [version, digest, owner] });
    },
    steps: (saved: SavedState): readonly Step[] => {
      const needs = savedNeeds(saved);
      return needs ? installSteps(needs, options) : [];
    },
    describe: (context: CheckContext): readonly Message[] => {
      const needs = needsNow(context);
      return needs ? describeNeeds(context, needs) : [];
    },
  };
};
