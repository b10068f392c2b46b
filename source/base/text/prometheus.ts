/** The labels of a series by their names. The values may be any text. */
export type Labels = Readonly<Record<string, string>>;

/** One value of a metric. A null `value` is unknown, and is left out. */
export type Sample = { readonly labels: Labels; readonly value: number | boolean | null };

/** A metric of the type gauge. Its name, its help and the names of its labels are the program's own. */
export type Gauge = { readonly name: string; readonly help: string; readonly samples: readonly Sample[] };

const escapeLabel = (value: string): string =>
  value.toWellFormed().replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');

const formatLabels = (labels: Labels): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}="${escapeLabel(value)}"`)
    .join(',');

/**
 * Formats a gauge as lines of Prometheus' text format; none if it has no known value. Of several samples with the same
 * labels only the first is kept, because node_exporter rejects a series that comes twice.
 */
export const formatGauge = ({ name, help, samples }: Gauge): readonly string[] => {
  const series = new Map<string, number>();
  for (const { labels, value } of samples) {
    const key = `${name}{${formatLabels(labels)}}`;
    if (value !== null && !series.has(key)) series.set(key, Number(value));
  }
  if (series.size === 0) return [];
  const lines = [...series].map(([key, value]) => `${key} ${value}`);
  return [`# HELP ${name} ${help}`, `# TYPE ${name} gauge`, ...lines];
};
