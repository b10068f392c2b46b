import type { ProbeFields } from '../probe-fields.ts';
import { type Disguise, keep } from './disguise.ts';
import { defineFact } from './fact.ts';
import { type Known, knownFact, type Unknown } from './known.ts';

/** The state behind each word by which the probe says why it could not ask Docker about weave's container. */
const STATES = {
  // It fails, and systemd hasn't said why.
  'docker-down': 'down',
  'docker-stopped': 'stopped',
  'docker-on-demand': 'on-demand',
  'docker-stopping': 'stopping',
  'docker-starting': 'starting',
  'docker-hangs': 'hangs',
  'docker-refuses': 'refuses',
  'docker-failed': 'failed',
  'docker-masked': 'masked',
  'docker-lacks': 'lacks',
} as const satisfies Partial<Record<NonNullable<Unknown['reason']>, string>>;

export type DockerState = {
  readonly kind: 'runs' | (typeof STATES)[keyof typeof STATES];
  /** Its unit, as systemctl takes it. */
  readonly unit: string;
  /** The units that it requires, and that are not there. */
  readonly needs: readonly string[];
};

const isUnitName = (word: string): boolean => /^\w[\w:.@\\-]{0,200}\.[a-z]+$/.test(word);

function readDockerState(fields: ProbeFields): Known<DockerState> {
  const unit = fields.all('docker-unit').find(isUnitName) ?? 'docker';
  const needs = fields.all('docker-needs').filter(isUnitName).slice(0, 5);
  const why = fields.unknown('container');
  const outage = Object.entries(STATES).find(([word]) => word === why.reason)?.[1];
  if (outage) return knownFact({ kind: outage, unit, needs });
  // It may begin to hang after its first answer.
  if (fields.all('docker-state').includes('hangs')) return knownFact({ kind: 'hangs', unit, needs });
  // An answer about the container shows that it runs, too.
  const hasAnswered = ['docker-state', 'container', 'container-absent'].some((field) => fields.first(field));
  return hasAnswered ? knownFact({ kind: 'runs', unit, needs }) : why;
}

const disguiseUnit: Disguise = (name, { alias }) => name.replace(/^.*(?=\.)/, alias);

/** Whether Docker runs, and why not. */
export const dockerState = defineFact({
  subject: 'docker',
  readWhen: 'always',
  fields: { 'docker-state': keep, 'docker-unit': disguiseUnit, 'docker-needs': disguiseUnit },
  example: ['docker-state runs'],
  read: readDockerState,
  ifSilent: readDockerState,
});
