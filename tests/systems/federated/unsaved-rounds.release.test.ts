/** A private round that could not be saved is never repeated. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { runWorkload } from '../../../dist/experiments/workloads/run.js'
import type { RunEvent } from '../../../dist/index.js'
import { tempFolder } from '../../temp-folder.ts'

const folder = tempFolder('unsaved-rounds')
const options = { system: 'fl-dp', fabric: 'virtual', workers: 2, rows: 400, restarts: 1, until: { steps: 6 } } as const

it('ends a run with a folder before it reports an unsaved round', async () => {
  const out = join(folder, 'run')
  const steps: number[] = []
  const onEvent = (event: RunEvent): void => {
    if (event.type === 'step') steps.push(event.step)
    // This event comes before the workers start. A file in the place of their folder makes every write fail.
    if (event.type !== 'preflight') return
    rmSync(join(out, 'checkpoint'), { force: true, recursive: true })
    writeFileSync(join(out, 'checkpoint'), '')
  }
  await expect(runWorkload('mlp/waveform', { ...options, out }, { onEvent })).rejects.toThrow(/must not be repeated/)
  expect(steps).toEqual([])
})

it('ends a run without a folder only after a loss', async () => {
  const file = join(folder, 'file')
  writeFileSync(file, '')
  vi.stubEnv('TUTTI_SCRATCH', file)
  onTestFinished(() => void vi.unstubAllEnvs())
  // The server polls, so its number of operations varies. In a long run, a quarter of them always includes the first round.
  const long = { ...options, until: { steps: 40 } }
  const { summary, traffic } = await runWorkload('mlp/waveform', long)
  expect(summary.status).toBe('done')
  const operations = Object.values(traffic.phases).reduce((sum, phase) => sum + phase.operations, 0)
  const faults = [{ rank: 0, kind: 'crash', afterOperations: Math.floor(operations / 4) }] as const
  await expect(runWorkload('mlp/waveform', { ...long, faults })).rejects.toThrow(/cannot restart/)
})
