/** All workers compute in a system whose rank 0 assigns the work. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { countWords, data, fit as runSystem, nn, optim, readRun, type RunRecord, train } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import longTask, { numTasks } from './companion-system.ts'

const folder = tempFolder('companion')
const waveform = await data.load('waveform-21', { rows: 2400, testRows: 60 })
const total = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)

it('divides the clients of fl-fedavg between two workers, and learns the model of one', async () => {
  const spec = { model: nn.mlp([21, 8, 3]), data: waveform, optimizer: optim.sgd({ learningRate: 0.1 }), globalBatchSize: 200 }
  const rounds = { system: 'fl-fedavg', systemOptions: { clients: 6, share: 1, epochs: 5 }, until: { steps: 3 } }
  const on = (workers: number) => train({ ...spec, ...rounds, fabric: 'virtual', workers })
  const [one, two] = [await on(1), await on(2)]
  const work = two.ranks.map(({ computeSeconds }) => computeSeconds)
  expect(work).toHaveLength(2)
  expect(Math.max(...work) / total(work)).toBeLessThan(0.6)
  expect(two.summary.trainSeconds / one.summary.trainSeconds).toBeLessThan(0.6)
  expect(two.model.values).toEqual(one.model.values)
})

it('sends no more pairs to worker 0 than it reduces itself', async () => {
  const out = join(folder, 'shuffle')
  const text = Array.from({ length: 10_000 }, (_, at) => `w${at % 100}`).join(' ')
  await countWords(text, { fabric: 'virtual', workers: 5, out, systemOptions: { combine: false } })
  const { links } = readRun(out).traffic
  expect(Math.max(...links.flatMap(({ from, to }) => [from, to]))).toBe(4)
  expect(total(links.map(({ to, bytes }) => (to === 0 ? bytes : 0))) / total(links.map(({ bytes }) => bytes))).toBeLessThan(0.3)
})

it('lets both peers of km-usp2p compute at the same time', async () => {
  const input = { initialCenters: waveform.features.values.slice(0, 1000 * 21) }
  const spec = {
    system: 'km-usp2p',
    data: waveform,
    input,
    fabric: 'virtual',
    systemOptions: { k: 1000, sample: 8, tolerance: 0 },
  } as const
  const lastStep = ({ metrics }: RunRecord): number => metrics.at(-1)!.time - metrics.find(({ step }) => step === 2)!.time
  const [one, two] = [await runSystem({ ...spec, maxSteps: 3 }), await runSystem({ ...spec, maxSteps: 3, workers: 2 })]
  expect(lastStep(two) / lastStep(one)).toBeLessThan(0.8)
})

const fabrics = [
  { fabric: 'threads', workers: 2 },
  { fabric: 'mpi', workers: 2 },
  { fabric: 'hybrid', workers: 4, threadsPerProcess: 2 },
] as const
for (const how of fabrics)
  it.runIf(how.fabric === 'threads' || hasMpi())(`assigns tasks during a long task of worker 0, on ${how.fabric}`, slow, async () => {
    const { state, ranks } = await runSystem({ system: longTask, ...how, input: { mark: join(folder, how.fabric) } })
    const counts = [...state['counts']!.values]
    expect([counts.at(-1), total(counts)]).toEqual([1, numTasks])
    expect(ranks).toHaveLength(how.workers)
    expect(new Set(ranks.map(({ pid }) => pid)).size).toBe(how.fabric === 'threads' ? 1 : 2)
  })

it('reports an error of the companion as one of rank 0', slow, async () => {
  await expect(runSystem({ system: longTask, fabric: 'virtual', workers: 3 })).rejects.toThrow(/^rank 0: .*it is broken/)
})

it('rejects a companion in a system that divides its rows', async () => {
  const system = { ...longTask, code: { ...longTask.code, rows: 'own' } } as const
  await expect(runSystem({ system, data: waveform })).rejects.toThrow('long-task: a companion has no rows of its own')
})
