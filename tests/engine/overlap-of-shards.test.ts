import { expect, it } from 'vitest'
import { data, nn } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { withReplaced } from '../../src/engine/program/program.ts'
import { slow } from '../slow.ts'
import { distance, run } from '../systems/small-run.ts'
import { defineSystem } from 'tutti/systems'
import type { ProgramSystem } from '../../src/systems/define.ts'

it('the service thread sums the right bucket if the workers hold different layers', slow, async () => {
  const system = defineSystem({
    ...(systems.ono as ProgramSystem),
    id: 'ono-overlapped',
    build: (context, options) =>
      withReplaced((systems.ono as ProgramSystem).build({ ...context, maxSteps: context.steps }, options), (each) =>
        each.do === 'allReduce' ? [{ ...each, overlap: true }, { do: 'join' }] : [each],
      ),
  })
  const spec = {
    data: data.fromArrays({
      features: Int32Array.from({ length: 100 * 4 }, (_, i) => (i * i) % 11),
      rowShape: [4],
      target: Int32Array.from({ length: 100 }, (_, i) => i % 3),
    }),
    model: nn.model('tokens', { ids: { shape: [4], dtype: 'int32' } }, ({ ids }) =>
      nn.dense(nn.flatten(nn.lstm(nn.lstm(nn.embedding(ids, 11, 8), 8).sequence, 8).sequence), 3),
    ),
    until: { steps: 6 },
    workers: 2,
  }
  // With a network, the threads have service threads even if no core is free.
  const overlapped = await run({ ...spec, system, fabric: 'threads', network: { latencyMs: 0.05 } })
  expect(distance(overlapped, await run({ ...spec, system: 'ono', fabric: 'virtual' }))).toBeLessThan(1e-5)
})
