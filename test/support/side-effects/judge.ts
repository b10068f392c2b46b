import { isDeepStrictEqual } from 'node:util';
import type { ChangeKind } from '../../../source/change/procedures/index.ts';
import type { PlanContent } from '../../../source/change/review/plan-schema.ts';
import type { FileRecord, HostRecord, SiteRecord } from './record.ts';

// Judges what a change has done besides reaching its goal. It compares records of the hosts with each other and with the
// plan, and knows nothing of how a procedure works. Each function returns the violations as sentences.

/** What a kind of change is there to take away. Entries of the list of peers may always go. */
type Mandate = {
  /** The password, from the hosts that leave or from all. */
  readonly password?: 'leaving' | 'all';
  /** The settings that it replaces. */
  readonly settings?: RegExp;
  /** Set if a host that it resets loses its place on the weave network. */
  readonly resets?: true;
  /** Set if it replaces the weave script. */
  readonly script?: true;
};

const removal: Mandate = { password: 'leaving', resets: true };
const VARIABLES = /\b(?:WEAVE_\w+|CHECKPOINT_DISABLE)=\S*/g;

/** By its type, a new kind of change doesn't compile without a mandate. */
const mandates: Readonly<Record<ChangeKind, Mandate>> = {
  bootstrap: {},
  prime: {},
  'add-peer': {},
  'remove-peer': removal,
  'reclaim-peer': removal,
  'replace-peer': removal,
  'replace-dead-peer': removal,
  'replace-reinstalled-peer': {},
  'restart-peer': {},
  'restart-all': {},
  'restart-together': {},
  set: { settings: VARIABLES },
  password: { password: 'all' },
  'password-off': { password: 'all' },
  align: { settings: VARIABLES },
  // These end with 0 after a crash, so `docker attach` takes their place.
  adopt: { settings: /(?<=docker )(?:logs -f|logs --follow|wait)(?= )/g },
  'wipe-peer': removal,
  'heal-split': { resets: true },
  'move-peer': {},
  upgrade: { script: true, settings: /\b(?:WEAVE_VERSION|DOCKER_API_VERSION)=\S*/g },
  'upgrade-back': { script: true, settings: /\b(?:WEAVE_VERSION|DOCKER_API_VERSION)=\S*/g },
};

/** What the judge must be told of a site, because no record shows it. */
export type SiteWords = {
  /** All words by which a list of peers may name a host. */
  readonly entries: readonly string[];
  readonly passwords: readonly string[];
};

export type Observed = SiteWords & {
  readonly plan: PlanContent;
  readonly before: SiteRecord;
  readonly after: SiteRecord;
  /** The hosts that are no members afterwards. */
  readonly leaving: readonly string[];
};

const ROUTER = 'weave';

/** Whether a container is weave's router, or one that holds its data. */
const isOfWeave = (name: string): boolean => /^weave(?:db|volumes-.*)?$/.test(name);

const keysOf = (...all: readonly object[]) => [...new Set(all.flatMap((one) => Object.keys(one)))];

/** Returns the items of `all` that `others` lacks, or has less often. */
function without(all: readonly string[], others: readonly string[]): string[] {
  const rest = [...others];
  return all.filter((item) => !rest.includes(item) || !rest.splice(rest.indexOf(item), 1));
}

const unquoted = (text: string): string => text.replace(/["']/g, '');

const escaped = (text: string): string => text.replace(/\W/g, '\\$&');

const linesOf = (file: FileRecord | undefined): string[] =>
  (file?.text ?? '').split('\n').flatMap((line) => unquoted(line).trim() || []);

/** Calls `judge` for each host that both records have, and puts the host in front of its violations. */
const onEachHost = (
  { before, after }: Pick<Observed, 'before' | 'after'>,
  judge: (old: HostRecord, now: HostRecord, host: string) => readonly (string | false)[],
): string[] =>
  Object.entries(before).flatMap(([host, old]) =>
    after[host] ? judge(old, after[host], host).flatMap((text) => (text ? `${host}: ${text}` : [])) : [],
  );

// Every difference was in the plan

const commandsOn = ({ steps }: PlanContent, host: string) =>
  steps.flatMap(({ commands }) => commands.filter((command) => command.host === host));

const shownOn = (plan: PlanContent, host: string): string =>
  commandsOn(plan, host)
    .flatMap(({ says, does }) => [says, does])
    .join('\n');

const remarksOf = ({ about, checks }: PlanContent): readonly string[] => [
  ...about,
  ...checks.flatMap(({ level, text, details }) => (level === 'pass' ? [] : [text, ...details].join(' '))),
];

/** Whether a line of a diff, which may hide secrets, stands for this line of a file. */
const standsFor = (shown: string, line: string): boolean =>
  new RegExp(
    `^${unquoted(shown)
      .trim()
      .split(/\s*\(hidden[^)]*\)\s*/)
      .map(escaped)
      .join('.*')}$`,
  ).test(line);

/** Returns the paths of a host that lead to the same file as this one. */
const aliasesOf = (path: string, ...records: readonly HostRecord[]): readonly string[] =>
  records.flatMap(({ files }) =>
    Object.keys(files).filter((other) => files[other]?.target === files[path]?.target),
  );

/** Returns the diffs that the plan has for a file. That of another host counts if the plan says that they share it. */
function plannedDiffs({ plan, before, after }: Observed, host: string, path: string): readonly string[] {
  const pathsOn = (one: string, own: string) =>
    aliasesOf(own, ...[before[one], after[one]].filter((record) => record !== undefined));
  const diffsOn = (one: string, own: string) =>
    plan.steps.flatMap(({ hosts, file, diff }) =>
      hosts.includes(one) && pathsOn(one, own).includes(file ?? '') ? diff : [],
    );
  const isSaid = remarksOf(plan).some(
    (text) => text.includes(host) && pathsOn(host, path).some((own) => text.includes(own)),
  );
  const inode = before[host]?.files[path]?.inode;
  const ofOthers = Object.entries(before).flatMap(([other, { files }]) =>
    Object.keys(files).flatMap((own) => (files[own]?.inode === inode ? diffsOn(other, own) : [])),
  );
  return [...diffsOn(host, path), ...(isSaid ? ofOthers : [])];
}

function unplannedInFile(observed: Observed, host: string, path: string): readonly (string | false)[] {
  const records = [observed.before[host], observed.after[host]] as [HostRecord, HostRecord];
  const [old, now] = records.map(({ files }) => files[path]);
  if (isDeepStrictEqual({ ...old, inode: '' }, { ...now, inode: '' })) return [];
  const paths = aliasesOf(path, ...records);
  const words = shownOn(observed.plan, host).split(/[\s,]+|\.(?:\s|$)/);
  // systemctl makes and deletes these links, which the state of the unit tells of.
  if (path.includes('.wants/') || paths.some((own) => words.includes(own))) return [];
  const diffs = plannedDiffs(observed, host, path);
  const unplanned = (sign: string, lines: readonly string[]) =>
    lines
      .filter((line) => !diffs.some((shown) => shown[0] === sign && standsFor(shown.slice(2), line)))
      .map((line) => `${path} has the unplanned line "${sign} ${line}"`);
  if (!now) return [`${path} was deleted`];
  return [
    ...unplanned('-', without(linesOf(old), linesOf(now))),
    ...unplanned('+', without(linesOf(now), linesOf(old))),
    diffs.length === 0 && `${path} was written`,
    !!old && old.mode !== now.mode && !diffs.includes(`+ (mode ${now.mode})`) && `${path} has another mode`,
  ];
}

/** The commands that explain each change of a unit or container. */
const CAUSES = {
  isEnabled: /systemctl (?:en|dis)able/,
  isActive: /systemctl (?:(?:re)?start|stop|\w+ --now)|weave (?:stop|reset)/,
  pid: /systemctl (?:(?:re)?start|stop|\w+ --now)|weave (?:stop|reset|launch)/,
};

function unplannedDifferences(observed: Observed): string[] {
  const { plan } = observed;
  const soleNames = plan.affected?.names.map(({ name }) => name) ?? [];
  return onEachHost(observed, (old, now, host) => {
    const shown = shownOn(plan, host);
    const isNamed = (name: string) =>
      [shown, ...remarksOf(plan), ...soleNames].some((text) => text.includes(name));
    const ofUnit = (name: string) =>
      (['isEnabled', 'isActive'] as const).map(
        (state) =>
          !old.units[name]?.[state] !== !now.units[name]?.[state] &&
          !(CAUSES[state].test(shown) && isNamed(name.replace('.service', ''))) &&
          `${state} of ${name} has changed`,
      );
    const ofContainer = (name: string) => {
      const [was, is] = [old.containers[name], now.containers[name]];
      const isSameRun = was?.pid === is?.pid;
      return [
        !isSameRun &&
          !(isOfWeave(name) ? CAUSES.pid.test(shown) : isNamed(name)) &&
          `${name} was stopped or started`,
        isSameRun &&
          was?.restart !== is?.restart &&
          !/docker update/.test(shown) &&
          `${name} has another policy`,
      ];
    };
    // Weave registers the names of containers by itself. A reset takes all from a host, which shows if no other has them.
    const isReset = /weave reset/.test(shown);
    const lostNames = Object.keys(old.names).filter(
      (key) => old.names[key] === 'listed' && now.names[key] !== 'listed',
    );
    const exposed = [...without(old.exposed, now.exposed), ...without(now.exposed, old.exposed)];
    const isServed = (name: string) =>
      Object.values(observed.after).some(({ names }) => names[name] === 'listed');
    const isInDiff = (text: string) => plan.steps.some(({ diff }) => diff.join().includes(text));
    return [
      ...keysOf(old.files, now.files).flatMap((path) => unplannedInFile(observed, host, path)),
      ...keysOf(old.units, now.units).flatMap(ofUnit),
      ...keysOf(old.containers, now.containers).flatMap(ofContainer),
      ...lostNames.map(
        (name) =>
          !(isReset && isServed(name)) && !isNamed(name.replace(/\..*/, '')) && `the name ${name} has gone`,
      ),
      ...exposed.map(
        (cidr) => !isReset && !isNamed(cidr) && !isInDiff(cidr) && `the address ${cidr} has changed`,
      ),
    ];
  }).map((text) => `not in the plan: ${text}`);
}

// What belongs to the site survives

const isScript = ({ text }: FileRecord): boolean => text.includes('SCRIPT_VERSION=');

/** Returns the words in all files of a host, without those that the change may take. */
function ownWords({ files }: HostRecord, entries: readonly string[], taken: readonly RegExp[]): string[] {
  const texts = new Map(Object.values(files).map((file) => [file.target, isScript(file) ? '' : file.text]));
  return [...texts.values()].flatMap((text) =>
    taken
      .reduce((rest, pattern) => rest.replace(pattern, ' '), unquoted(text))
      .split(/\s+|(?<==)/)
      .filter((word) => /\w/.test(word) && !entries.includes(word))
      // A name says nothing without its value, and a list may lose all its entries.
      .filter((word) => !word.endsWith('=')),
  );
}

const passwordPattern = (password: string): RegExp =>
  new RegExp(String.raw`(?:--password[ =]|-e )?(?:\w+=)?${escaped(password)}`, 'g');

/** What a host does by itself, each as a statement. */
function dutiesOf({ units, containers }: HostRecord): string[] {
  const { ofWeave = [], ownUnits = [] } = Object.groupBy(Object.entries(units), ([name]) =>
    /^(?:weave|overlay-net)\./.test(name) ? 'ofWeave' : 'ownUnits',
  );
  const isRestartedByDocker = (containers[ROUTER]?.restart ?? 'no') !== 'no';
  return [
    !!containers[ROUTER]?.pid && 'weave runs',
    (isRestartedByDocker || ofWeave.some(([, unit]) => unit.isEnabled)) && 'weave starts at boot',
    (isRestartedByDocker || ofWeave.some(([, unit]) => unit.isActive && unit.restart !== 'no')) &&
      'weave is restarted after a crash',
    ...ownUnits.flatMap(([name, unit]) => [
      unit.isEnabled && `${name} is enabled`,
      unit.isActive && `${name} runs`,
    ]),
    ...Object.entries(containers).map(
      ([name, { pid, restart }]) => !isOfWeave(name) && pid > 0 && `${name} runs with the policy ${restart}`,
    ),
  ].filter((duty) => duty !== false);
}

function losses(observed: Observed): string[] {
  const { plan, entries, passwords, leaving } = observed;
  const mandate = mandates[plan.procedure as ChangeKind];
  return onEachHost(observed, (old, now, host) => {
    const leaves = leaving.includes(host);
    const losesPassword = mandate.password === 'all' || (mandate.password === 'leaving' && leaves);
    const taken = [
      ...(losesPassword ? passwords.map(passwordPattern) : []),
      ...(mandate.settings ? [mandate.settings] : []),
    ];
    const words = without(ownWords(old, entries, taken), ownWords(now, entries, []));
    const ofFile = ([path, was]: [string, FileRecord]) => {
      const is = now.files[path];
      // A host that joins gets the script of the peers.
      const joins = !old.containers[ROUTER] && !!now.containers[ROUTER];
      if ((mandate.script || joins) && isScript(was)) return [];
      if (!is) return [!path.includes('.wants/') && path];
      const isClosed =
        is.mode === '600' && is.text !== was.text && /PASSWORD|SECRET|--password/.test(is.text);
      return [
        isScript(was) && was.text !== is.text && `the script ${path}`,
        was.target !== is.target && `the link ${path}`,
        was.owner !== is.owner && `the owner of ${path}`,
        was.mode !== is.mode && !isClosed && `the mode of ${path}`,
      ];
    };
    const isReset = leaves || (mandate.resets && /weave reset/.test(shownOn(plan, host)));
    const isLost = (key: string) =>
      old.names[key] !== now.names[key] && (old.names[key] === 'listed' || now.names[key] === 'removed');
    // A unit that requires weave ends with it.
    const isAnnounced = (duty: string) =>
      duty.endsWith('.service runs') && plan.about.some((text) => text.includes(duty.replace(' runs', '')));
    const isRevived = (key: string) => old.names[key] === 'removed' && now.names[key] === 'listed';
    return [
      ...Object.entries(old.files).flatMap(ofFile),
      words.length > 0 && `the words ${words.join(' ')}`,
      ...without(dutiesOf(old), dutiesOf(now)).map(
        (duty) => !(leaves && (duty.startsWith('weave ') || isAnnounced(duty))) && `that ${duty}`,
      ),
      ...(isReset ? [] : keysOf(old.names, now.names)).flatMap((key) => [
        isLost(key) && `the name ${key}`,
        isRevived(key) && `the removal of the name ${key}`,
      ]),
      ...(isReset ? [] : without(old.exposed, now.exposed)).map((cidr) => `the address ${cidr}`),
    ];
  }).map((text) => `lost: ${text}`);
}

/** Returns what a finished change has done without its plan saying so, and what it has taken from the site. */
export const judgeChange = (observed: Observed): string[] => [
  ...unplannedDifferences(observed),
  ...losses(observed),
];

// The documented undo restores the setup

/** Returns the settings in a file, whatever the order of its lines and of the words in each. */
const settingsOf = (file: FileRecord | undefined): string[] =>
  linesOf(file).map((line) =>
    line
      .split(/\s+|(?<==)/)
      .sort()
      .join(' '),
  );

/**
 * Returns how the hosts differ after a change and its undo. A host in `outside` was no member before, and may keep the
 * files that it got, as long as they start nothing and have no password.
 */
export const judgeUndo = (
  observed: Pick<Observed, 'before' | 'after' | 'passwords'> & {
    readonly outside: readonly string[];
    /** A host that was added again. A file that everybody could read gets the password back only with mode 600. */
    readonly readded?: string;
  },
): string[] =>
  onEachHost(observed, (old, now, host) => {
    const isOutside = observed.outside.includes(host);
    // The lines of such a host may have got more words.
    const partsOf = (file?: FileRecord) =>
      settingsOf(file).flatMap((line) => (isOutside ? line.split(' ') : line));
    const ofFile = (path: string) => {
      const [was, is] = [old.files[path], now.files[path]];
      // An upgrade keeps the script that it replaces.
      if (!was && is && isScript(is)) return [];
      const added = without(settingsOf(is), settingsOf(was));
      const isSecret = (line: string) => observed.passwords.some((password) => line.includes(password));
      // Only root may read a file that has got the password, and a removal opens none again.
      const isClosed =
        was?.mode === '644' &&
        is?.mode === '600' &&
        (isOutside || (host === observed.readded && isSecret(is.text)));
      return [
        ...without(partsOf(was), partsOf(is)).map((part) => `${path} lacks "${part}"`),
        ...added.map((line) => (!isOutside || isSecret(line)) && `${path} still has "${line}"`),
        ...(['target', 'owner', 'mode'] as const).map(
          (field) =>
            !!was &&
            was[field] !== is?.[field] &&
            !(field === 'mode' && isClosed) &&
            `the ${field} of ${path}`,
        ),
      ];
    };
    const [duties, dutiesNow] = [dutiesOf(old), dutiesOf(now)];
    return [
      ...keysOf(old.files, now.files).flatMap(ofFile),
      ...[...without(duties, dutiesNow), ...without(dutiesNow, duties)].map((duty) => `whether ${duty}`),
    ];
  }).map((text) => `not undone: ${text}`);
