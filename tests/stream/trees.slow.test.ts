/** The systems with trees on a live source, whose classes and categories are not known in advance. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { stream, StreamModel, type StreamPrediction, type StreamSpec } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'
import { rowsOf } from './rows.ts'

const folder = tempFolder('stream-trees')
/** A third class begins after 1500 rows, and a fourth colour after 2000. The first two classes swap after 4000. */
const rows = rowsOf(6000, 4000).map((row, at) => {
  if (at > 1500 && row.colour === 'blue' && row.a > 7) return { ...row, y: 'late' }
  return at > 2000 && at % 9 === 0 ? { ...row, colour: 'violet' } : row
})

/** Learns from all rows, and checks that a run in two parts gives the same predictions. */
async function learnTwice(system: string, spec: StreamSpec) {
  const [out, how] = [join(folder, system), { ...spec, system, fabric: 'virtual', onDrift: 'reset' } as const]
  const [whole, parts]: [StreamPrediction[], StreamPrediction[]] = [[], []]
  const run = await stream({ ...how, source: rows, onPrediction: (prediction) => whole.push(prediction) })
  const onPrediction = (prediction: StreamPrediction) => parts.push(prediction)
  await stream({ ...how, source: rows.slice(0, 1333), out, onPrediction })
  await stream({ resume: out, source: rows.slice(1333), onPrediction })
  expect(whole).toHaveLength(rows.length)
  expect(parts).toEqual(whole)
  return { run, saved: StreamModel.load(out) }
}

it.each([
  ['st-vfdt', 1],
  ['st-vht', 2],
  ['st-hht', 2],
])('%s learns a late class, detects the drift, and resumes', async (system, workers) => {
  const { run, saved } = await learnTwice(system, { workers, systemOptions: { tau: 0.3 } })
  expect(run.drifts).toBe(1)
  expect(saved.predict([{ a: 9, b: 1, colour: 'blue' }])).toMatchObject([{ class: 'late' }])
})

it('ad-hst scores a row outside the usual ones higher, and resumes', async () => {
  const { saved } = await learnTwice('ad-hst', { workers: 2, target: 'none', systemOptions: { height: 6 } })
  const [usual, odd] = saved.predict([
    { a: 5, b: 5, colour: 'red', y: 'low' },
    { a: 90, b: -70, colour: 'black', y: 'late' },
  ])
  expect(odd!.anomaly).toBeGreaterThan(usual!.anomaly!)
})
