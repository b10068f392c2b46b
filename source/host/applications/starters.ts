import type { ApplicationFacts } from './application-facts.ts';
import { findDependents, unitsThatStartWeave } from './dependents.ts';
import { BOOT_TARGETS, isUp, type RelatedUnit } from './units.ts';

/** A unit that would start weave again. */
export type Starter = {
  readonly name: string;
  readonly when: 'boot' | 'trigger' | 'restart' | 'always';
  /** The words of `systemctl` that keep it from that. None if the host or weave needs the unit itself. */
  readonly verbs: readonly string[];
};

/** `systemctl disable` leaves a link that a package has made. */
const verbsAgainstBoot = ({ isEnabled }: RelatedUnit, alsoNow: boolean): readonly string[] => [
  isEnabled ? 'disable' : 'mask',
  ...(alsoNow ? ['--now'] : []),
];

/**
 * Returns the units that would start weave by themselves. During a `pause`, a start at boot is wanted, and so is one
 * after the pause. A `removal` ends weave without a stop of its unit, so no other unit stops with it.
 */
export function findStarters(facts: ApplicationFacts, occasion: 'pause' | 'removal'): readonly Starter[] {
  if (!facts.graph.known) return [];
  const { weave, enabledBy } = facts.graph.value;
  const isPause = occasion === 'pause';
  const starting = unitsThatStartWeave(isPause ? { ...facts.graph.value, enabledBy: [] } : facts.graph.value);
  const upholders = [weave, ...starting].flatMap(({ upheldBy }) => upheldBy);

  const whileUp = (unit: RelatedUnit): Starter['when'] | null => {
    if (!isUp(unit) || (isPause && findDependents(facts).stopping.includes(unit))) return null;
    if (upholders.includes(unit.name)) return 'always';
    if (/\.(?:timer|socket|path|automount)$/.test(unit.name)) return 'trigger';
    return unit.restart === 'no' ? null : 'restart';
  };
  const asStarter = (unit: RelatedUnit): Starter | readonly [] => {
    const { name, isEnabled, startedBy } = unit;
    const now = whileUp(unit);
    const atBoot = !isPause && (isEnabled || startedBy.some((other) => BOOT_TARGETS.includes(other)));
    if ((now === null && !atBoot) || BOOT_TARGETS.includes(name)) return [];
    // Weave runs under such a unit, as under Docker's.
    if (weave.requires.includes(name)) return atBoot ? { name, when: 'boot', verbs: [] } : [];
    return { name, when: now ?? 'boot', verbs: atBoot ? verbsAgainstBoot(unit, now !== null) : ['stop'] };
  };
  const bootTargets = weave.startedBy.filter(
    (name) => !isPause && BOOT_TARGETS.includes(name) && !enabledBy.includes(name),
  );
  return [
    ...bootTargets.map((name): Starter => ({ name, when: 'boot', verbs: [] })),
    ...starting.flatMap(asStarter),
  ].sort((a, b) => a.name.localeCompare(b.name));
}
