import { expect, it } from 'vitest'
import { workloadData } from '../../dist/experiments/workloads/run.js'
import { runWorkload, workloads } from '../../dist/index.js'

it('the LSTM forecasts later windows better than the seasonal naive forecast', async () => {
  const { features, target } = (await workloadData(workloads['lstm/demand']!, undefined)).test!
  const [[, length, channels], [, horizon]] = [features.shape, target!.shape]
  const squares = Array.from(target!.values, (value, at) => {
    const lastWeek = (Math.floor(at / horizon) + 1) * length - 7
    return (value - features.values[(lastWeek + ((at % horizon) % 7)) * channels]) ** 2
  })
  const naive = Math.sqrt(squares.reduce((a, b) => a + b) / squares.length)
  const { summary } = await runWorkload('lstm/demand', { fabric: 'virtual', until: { epochs: 4 }, seed: 1 })
  expect(summary.finalMetric).toBeLessThan(0.85 * naive)
})
