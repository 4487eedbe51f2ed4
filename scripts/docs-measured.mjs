#!/usr/bin/env node
// Writes the figures of docs/measured.md and of the benchmarks' READMEs, from benchmarks/*/results. Each block stands between
// `<!-- results:NAME -->` and `<!-- end -->`. `--check` writes nothing, and exits with 1 if a page is out of date.
import { readdirSync, readFileSync } from 'node:fs'
import { withFigures } from './measured/page.mjs'
import { at, writeOrCheck } from './project.mjs'

const readmes = readdirSync(at('benchmarks')).map((name) => `benchmarks/${name}/README.md`)
for (const path of ['docs/measured.md', ...readmes]) writeOrCheck(path, withFigures(readFileSync(at(path), 'utf8'), path))
