// Writes the generated tables into docs/reference.md. See docs/development/manual.md.
import { readFileSync, writeFileSync } from 'node:fs';
import { withGeneratedTables } from './reference/page.ts';

const page = new URL('../docs/reference.md', import.meta.url);
writeFileSync(page, withGeneratedTables(readFileSync(page, 'utf8')));
