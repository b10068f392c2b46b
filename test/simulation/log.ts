export type Violation = { readonly invariant: string; readonly text: string };

/** What happened in one run. */
export class Log {
  readonly lines: string[] = [];
  readonly counts: Record<string, number> = {};
  /** The first one ends the run. */
  violation: Violation | null = null;
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  say(text: string): void {
    this.lines.push(`${(this.#now() / 1000).toFixed(3).padStart(9)}s ${text}`);
  }

  count(group: string, what: string): void {
    this.counts[`${group}: ${what}`] = (this.counts[`${group}: ${what}`] ?? 0) + 1;
  }

  violate(invariant: string, text: string): void {
    this.violation ??= { invariant, text };
  }
}
