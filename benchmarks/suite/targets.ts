/**
 * Prints the targets of the classical workloads, from runs of scikit-learn on the same rows: `node benchmarks/suite/targets.ts [ID…]`.
 * With `--larger`, it prints those for the larger sizes in the table of the suite.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { data, workloads } from 'tutti'
import { largerSizes } from '../../dist/experiments/suite/for-scripts.js'
import { writeDataset } from '../classical/rows.ts'
import { registry } from '../../src/data/registry/registry.ts'

const script = fileURLToPath(new URL('./peers/targets.py', import.meta.url))
const python = (...args: string[]): string =>
  execFileSync(process.env['TUTTI_PYTHON'] || 'python3', [script, ...args], { encoding: 'utf8' }).trim()

const { values, positionals } = parseArgs({ options: { larger: { type: 'boolean' } }, allowPositionals: true })
const allIds = (): string[] => (values.larger ? Object.keys(largerSizes).filter((id) => 'reach' in largerSizes[id]!) : python().split('\n'))

for (const id of positionals.length > 0 ? positionals : allIds()) {
  const workload = workloads[id]
  if (workload?.kind !== 'statistic') throw new Error(`targets: ${id} is no classical workload`)
  const { testRows: _, ...options } = workload.dataOptions
  const rows = values.larger ? largerSizes[id]?.rows : undefined
  // A workload is scored on 5,000 test rows of a generator, and on all test rows of a file.
  const isGenerated = registry[workload.data].kind === 'generated'
  const folder = mkdtempSync(join(tmpdir(), 'tutti-targets-'))
  try {
    writeDataset(await data.load(workload.data, { ...options, ...(rows && { rows }), ...(isGenerated && { testRows: 5000 }) }), folder)
    console.log(python(id, folder))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
