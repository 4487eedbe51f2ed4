import { expect, it } from 'vitest'
import { measureClaims } from '../../dist/experiments/measure-claims.js'
import { systems } from '../../dist/systems/index.js'
import { hasData } from '../has-data.ts'
import { bytesSent, defineClaim } from 'tutti/systems'

async function check(workload: string, isCounted: boolean) {
  const claim = defineClaim({
    text: 'workers communicate',
    source: 'abstract',
    setup: 'two workers',
    baseline: 'one worker',
    control: { name: 'one worker', workers: 1 },
    isCounted,
    figures: { bytes: { says: '# more bytes', above: 0 }, first: { says: '#' } },
    async observe({ own, run }) {
      const trial = { workload, fabric: 'virtual', rows: 200, steps: 1 } as const
      const [two, one] = [await own.run({ ...trial, workers: 2 }), await run({ ...trial, workers: 1 })]
      return { bytes: bytesSent(two) - bytesSent(one), first: [...two.data.features.values.slice(0, 400)].reduce((a, b) => a + b) }
    },
  })
  const trials: string[] = []
  const { value } = await measureClaims({ ...systems['km-lloyd']!, claims: [claim] }, { onTrial: (what) => trials.push(what) }).next()
  return { ...value, trials }
}

it('generates other rows for each seed, and reuses the baselines for the control', async () => {
  const { verdict, basis, values, trials } = await check('kmeans/blobs', false)
  expect([verdict, basis, new Set(values.first).size, trials.length]).toEqual(['reproduced', 'simulated', 3, 6])
})

it.skipIf(!(await hasData('mnist')))('shuffles the rows of a file for each seed', async () => {
  const { basis, values } = await check('kmeans/mnist', true)
  expect([basis, new Set(values.first).size]).toEqual(['measured', 3])
})

it.skipIf(!(await hasData('cifar10')))('charges a third more if convolutional stages repeat their forward pass', async () => {
  const claims = systems['gpipe']!.claims.filter(({ text }) => text.includes('one more forward pass'))
  const { value } = await measureClaims({ ...systems['gpipe']!, claims }).next()
  expect(value.values.more[0]).toBeCloseTo(100 / 3, 0)
})
