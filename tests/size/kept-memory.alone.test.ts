import { expect, it } from 'vitest'
import { data, GaussianNB } from '../../dist/index.js'

it.runIf(process.platform === 'linux')('a fit with a memory limit does not keep its copy of the rows for the next fit', async () => {
  const [numRows, width] = [200_000, 100]
  const values = new Float32Array(numRows * width).fill(1, 0, 1000 * width)
  const rows = data.fromArrays({ features: values, shape: [numRows, width], target: new Int32Array(numRows).map((_, row) => row % 2) })
  let whileTraining = 0
  const onEvent = ({ type }: { type: string }): void => {
    if (type === 'step') whileTraining = Math.max(whileTraining, process.memoryUsage.rss())
  }
  await new GaussianNB().fit(rows, { fabric: 'threads', workers: 2, memory: '4GB', onEvent })
  expect(whileTraining - process.memoryUsage.rss()).toBeGreaterThan(values.byteLength / 2)
})
