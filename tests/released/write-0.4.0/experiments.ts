/** Writes a comparison and a small suite with 0.4.0. Set TUTTI_DATA, because the note about a missing dataset has absolute paths. */
import { rmSync } from 'node:fs'
import { experiments } from '../programs/0.4.0/runs.ts'
import { tutti } from '../record.ts'
import { folder, tidy } from './folder.ts'

for (const [name, command] of Object.entries(experiments)) await tutti(`${command} --out ${name}`, folder)
for (const name of ['tables', 'tables.tex', 'report.md', 'references.bib']) rmSync(`suite/${name}`, { recursive: true })
tidy()
