// Writes the generated tables into the manual. See docs/development/manual.md.
import { readFileSync, writeFileSync } from 'node:fs';
import { generatedPages, withGeneratedTables } from './reference/page.ts';

for (const [path, tables] of Object.entries(generatedPages)) {
  const page = new URL(`../${path}`, import.meta.url);
  writeFileSync(page, withGeneratedTables(readFileSync(page, 'utf8'), tables));
}
