import { clean } from '../../base/text/clean.ts';
import { type Known, knownFact } from '../facts/known.ts';
import { type ProbeFields, parseInteger } from '../probe-fields.ts';
import {
  type ContainerRef,
  type ContainerState,
  type EndedContainer,
  parseContainerRef,
  readContainerExits,
  readContainerStates,
} from './container-states.ts';
import { isUnitName, type RelatedUnit, type RelatedUnits, readRelatedUnits } from './units.ts';

/** A process that is connected to weave's Docker API proxy. */
export type ProxyClient = { readonly unit: string | null; readonly pid: number; readonly program: string };

/** The file in which a host notes what its last stop of weave took down. */
export type KeptUnits = {
  /** The id of the change; null if there is no file. */
  readonly change: string | null;
  /** The units that are yet to be started, and those for which that was done. */
  readonly stopped: readonly string[];
  readonly started: readonly string[];
  /** The containers that had added names. */
  readonly containers: readonly ContainerRef[];
  /** When a maintenance stopped weave, and the lines of a baseline for the containers that ran then. */
  readonly ran?: { readonly at: number; readonly lines: readonly string[] };
};

/** Weave's unit and those around it. */
export type UnitGraph = {
  readonly weave: RelatedUnit;
  readonly units: RelatedUnits;
  /** The units that start weave only by a link of `systemctl enable`. */
  readonly enabledBy: readonly string[];
};

/** What runs on a host besides weave. */
export type ApplicationFacts = {
  readonly graph: Known<UnitGraph>;
  readonly proxyClients: Known<readonly ProxyClient[]>;
  /** The same if they are known. Otherwise the processes whose arguments or variables name the proxy. */
  readonly likelyClients: readonly ProxyClient[];
  readonly containers: Known<readonly ContainerState[]>;
  readonly exits: ReadonlyMap<string, EndedContainer>;
  readonly kept: Known<KeptUnits>;
  /** The lines of the file in which the host keeps its own part of a change's saved state. */
  readonly keptLists: Known<readonly string[]>;
};

function parseKeptUnits(lines: readonly string[]): KeptUnits {
  const rows = (kind: string) => lines.map((line) => line.split(' ')).filter(([word]) => word === kind);
  const units = (kind: string) =>
    rows(kind)
      .map(([, name = '']) => name)
      .filter(isUnitName);
  const ranAt = parseInteger(rows('ran-at')[0]?.[1]);
  return {
    ...(ranAt !== null && {
      ran: { at: ranAt, lines: rows('ran').map((words) => words.slice(1).join(' ')) },
    }),
    change: rows('change')[0]?.[1] ?? null,
    stopped: units('stopped'),
    started: units('started'),
    containers: rows('container').flatMap(([, id, name, unit]) => parseContainerRef(id, name, unit)),
  };
}

function parseProxyClient(line: string): ProxyClient {
  const [unit = '', pid, ...program] = line.split(' ');
  return {
    unit: isUnitName(unit) ? unit : null,
    pid: parseInteger(pid) ?? 0,
    program: clean(program.join(' '), 20),
  };
}

export function readApplicationFacts(fields: ProbeFields): ApplicationFacts {
  const unlessFailed = <Value>(field: string, value: Value | undefined): Known<Value> =>
    fields.why(field) || value === undefined ? fields.unknown(field) : knownFact(value);
  const units = readRelatedUnits(fields);
  const [weave] = units.values();
  const clients = [...new Set([...fields.all('proxy-client'), ...fields.all('likely-proxy-client')])]
    .sort()
    .map(parseProxyClient)
    .filter(({ unit }) => unit !== weave?.name);
  return {
    graph: unlessFailed(
      'related-units',
      weave && { weave, units, enabledBy: fields.all('enabled-by').filter(isUnitName) },
    ),
    proxyClients: unlessFailed('proxy-clients', fields.first('proxy-clients-known') ? clients : undefined),
    likelyClients: clients,
    containers: unlessFailed('container-states', readContainerStates(fields)),
    exits: readContainerExits(fields),
    kept: unlessFailed('kept-unit', parseKeptUnits(fields.all('kept-unit'))),
    keptLists: unlessFailed('kept-application', fields.all('kept-application')),
  };
}
