/** A system either trains correctly with a feature, or rejects it with a one-line error before the run starts. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { TrainRun } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { features, networkFor, refusedFile, spreadSystems, trainWith } from '../../scripts/features.mjs'
import { distance } from '../systems/small-run.ts'
import { resolveOptions } from '../../dist/systems/define.js'
import { slowSample } from '../slow.ts'

const refused = JSON.parse(readFileSync(refusedFile, 'utf8')) as Record<string, string[]>
/** The runs on one worker, which many systems are compared with. */
const baselines = new Map<string, TrainRun>()
const workers = 2
/** The number of parts of the global batch that batch norm normalises separately. */
const partsOf = (id: string): number => {
  const { microBatches, portions = 1, parts = 1 } = resolveOptions(systems[id]!, {}) as Record<string, number | undefined>
  if (id === 'planned') return workers
  const areShared = systems[id]!.family === 'model-parallel' && !['ono', 'p3'].includes(id)
  return microBatches ?? (areShared ? 1 : workers * portions * parts)
}

it.each(spreadSystems.flatMap(({ id }) => Object.keys(features).map((feature) => [id, feature] as const)))(
  '%s: %s',
  slowSample(...Object.keys(features).keys()),
  async (system, feature) => {
    // Batch norm over few rows amplifies rounding errors quickly, so this run is shorter.
    const length = feature === 'batch norm' ? { until: { steps: 10 }, evaluateEvery: 10 } : {}
    const given = { ...length, ...networkFor(system, feature) }
    const many = await trainWith(feature, { system, workers, ...given }).catch((error: unknown) => error)
    expect(refused[system]!.includes(feature), 'features.json lists it as rejected').toBe(many instanceof Error)
    if (many instanceof Error) {
      expect(many).toMatchObject({ code: 'CONFIG' })
      return expect(many.message).not.toContain('\n')
    }
    const run = many as TrainRun
    expect(run.summary.finalLoss).toBeLessThan(20)
    if (!['bit', '1e-5'].includes(systems[system]!.rung)) return
    const microBatches = feature === 'batch norm' ? partsOf(system) : 1
    const key = [feature, microBatches, 'model' in given ? system : ''].join()
    const alone = baselines.get(key) ?? (await trainWith(feature, { system: 'solo', workers: 1, microBatches, ...given }))
    baselines.set(key, alone)
    expect(distance(run, alone)).toBeLessThan(1e-4)
  },
)
