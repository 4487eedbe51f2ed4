/** Stratified SGD for matrix factorisation. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { data, fit as fitSystem, MatrixFactorization } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { rng } from '../../../dist/base/rng.js'

const folder = mkdtempSync(join(tmpdir(), 'dsgd-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** Ratings of rank 2 without noise. A fifth of the pairs is held out. */
const [users, items] = [40, 31]
const random = rng(5)
const [u, v] = [users, items].map((count) => Array.from({ length: count }, () => [random.normal(), random.normal()] as const))
const pairs = u!.flatMap((_, user) => v!.map((_, item) => [user, item] as const))
const isHeldOut = pairs.map(() => random.uniform() < 0.2)
const [train, test] = [false, true].map((heldOut) => {
  const features = pairs.filter((_, at) => isHeldOut[at] === heldOut)
  const target = Float32Array.from(features, ([user, item]) => 3 + 0.5 * (u![user]![0] * v![item]![0] + u![user]![1] * v![item]![1]))
  return data.fromArrays({ features, target })
})

const spec = { system: 'mf-dsgd', data: train!, workers: 4, fabric: 'virtual', maxSteps: 6, systemOptions: { factors: 3 } } as const

it('recovers held-out ratings, because every block of items visits every worker', async () => {
  const estimator = new MatrixFactorization({ factors: 3, regularization: 0, learningRate: 0.05, slowing: 0, maxIter: 40 })
  const model = await estimator.fit(train!, { system: 'mf-dsgd', workers: 4, fabric: 'virtual' })
  expect(model.score(test!)).toBeLessThan(0.05)
  expect(model.run_.config.systemOptions).toEqual({ factors: 3, rate: 0.05, boldDriver: false, slowing: 0, decay: 0 })
  expect(estimator.clone().fromBytes(model.toBytes(), 'bytes').recommend(0)).toEqual(model.recommend(0))
})

it('sends 4(f+1)·I bytes per worker and epoch, in one message per stratum', async () => {
  const links = (await fitSystem(spec)).traffic.links.filter(({ phase }) => phase === 'post')
  const messages = links.reduce((sum, link) => sum + link.messages, 0)
  expect(messages).toBe(6 * 4 * 4)
  expect(links.reduce((sum, { bytes }) => sum + bytes, 0)).toBe(6 * 4 * 4 * (3 + 1) * items + 8 * messages)
})

it('lets the bold driver raise a rate that is too low', async () => {
  const errorOf = async (boldDriver: boolean) =>
    (await fitSystem({ ...spec, maxSteps: 100, systemOptions: { factors: 3, rate: 0.001, decay: 0, boldDriver } })).summary.finalMetric!
  expect(await errorOf(true)).toBeLessThan((await errorOf(false)) / 2)
})

it('gives the same factors on every fabric, and after resuming', async () => {
  const { state } = await fitSystem(spec)
  const out = join(folder, 'run')
  await fitSystem({ ...spec, out, maxSteps: 3, fabric: 'threads' })
  expect((await fitSystem({ ...spec, out, resume: out, fabric: hasMpi() ? 'mpi' : 'threads' })).state).toEqual(state)
})

it('says so if it diverges', async () => {
  await expect(fitSystem({ ...spec, systemOptions: { factors: 3, rate: 50 } })).rejects.toThrow('lower the learning rate')
})
