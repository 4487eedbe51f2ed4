/** An agent resumes with the options that it began with, whatever the defaults are now. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { nn, train } from '../../../dist/index.js'

const folder = mkdtempSync(join(tmpdir(), 'stored-options-'))
afterAll(() => rmSync(folder, { recursive: true }))

const shape = { state: [4, 10, 10], actions: 3 }
const actorCritic = {
  systemOptions: { environments: 8, unroll: 32, learningRate: 5e-3, shareBody: false },
}
const apex = { model: nn.dqn(shape), systemOptions: { batch: 128, capacity: 50_000, start: 1000, copyEvery: 20, learningRate: 2e-3 } }

it.each([
  ['rl-a3c', 2, actorCritic],
  ['rl-a3c', 5, { systemOptions: { environments: 16, learningRate: 3e-3 } }],
  ['rl-impala', 2, actorCritic],
  ['rl-apex', 2, apex],
])('%s on %i workers resumes with the model and the defaults that wrote the checkpoint', async (system, workers, former) => {
  const out = join(folder, `${system}-${workers}`)
  const run = { environment: 'minatar/breakout', system, fabric: 'virtual', workers, evaluationEpisodes: 1, out } as const
  const first = await train({ ...run, ...former, until: { steps: 100 } })
  const second = await train({ ...run, resume: out, until: { steps: first.summary.steps + 100 } })
  expect(second.config.systemOptions).toEqual(first.config.systemOptions)
  expect(second.summary.steps).toBeGreaterThan(first.summary.steps)
})
