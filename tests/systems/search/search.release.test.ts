/** The systems that tune estimators: the step that defines each of them, and what they all get from the task pool. */
import { describe, expect, it } from 'vitest'
import { crossValScore, data, fit as learn, Ridge, searchHistory } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { tempFolder } from '../../temp-folder.ts'

const rows = await data.load('linear', { rows: 90, testRows: 0, dims: 4 })
const numbers = Int32Array.from({ length: rows.rows }, (_, row) => row)
const folds = [0, 1].map((fold) => [numbers.filter((row) => row % 2 !== fold), numbers.filter((row) => row % 2 === fold)] as const)
/** Good values of alpha are below 100, which is a fifth of this interval. */
const input = { model: { kind: 'Ridge' }, space: { alpha: { low: 1, high: 1e10, log: true } }, folds }

type Spec = Parameters<typeof learn>[0]
const search = async (spec: Spec, how?: Parameters<typeof learn>[1]) => {
  const run = await learn({ data: rows, input, ...spec }, how)
  const history = searchHistory(run.state)
  return { run, history, alphas: history.map(({ options }) => options['alpha'] as number) }
}

it('automl-cv scores each point of the grid as cross-validation does', async () => {
  const { history, alphas, run } = await search({ system: 'automl-cv', systemOptions: { points: 3 } })
  expect(alphas.map((alpha) => Math.round(Math.log10(alpha)))).toEqual([0, 5, 10])
  const expected = await crossValScore(new Ridge({ alpha: alphas[1]! }), rows, { cv: { split: () => folds } })
  expect(history[1]!.results).toMatchObject([...expected].map((score) => ({ scores: [score] })))
  expect([...run.state['best']!.values]).toEqual([0, run.summary.finalMetric])
})

describe('the defining step', () => {
  it('automl-random draws a new value for each candidate, from the seed alone', async () => {
    const spec = { system: 'automl-random', systemOptions: { candidates: 8 } }
    const { alphas } = await search(spec)
    expect(new Set(alphas).size).toBe(8)
    expect((await search({ ...spec, fabric: 'virtual', workers: 4 })).alphas).toEqual(alphas)
    expect((await search({ ...spec, seed: 2 })).alphas).not.toEqual(alphas)
  })

  it('automl-sha gives the best third of each round three times the rows', async () => {
    const { history } = await search({ system: 'automl-sha', systemOptions: { candidates: 9 }, fabric: 'virtual', workers: 4 })
    const rounds = [10, 30, 90].map((size) => history.filter((each) => each.rows === size))
    expect(rounds.map(({ length }) => length)).toEqual([9, 3, 1])
    for (const at of [1, 2]) {
      const best = rounds[at - 1]!.toSorted((a, b) => a.loss! - b.loss!).slice(0, rounds[at]!.length)
      expect(rounds[at]!.map(({ options }) => options)).toEqual(best.map(({ options }) => options))
      expect(rounds[at]![0]!.loss).not.toBe(best[0]!.loss)
    }
  })

  it.each(['automl-tpe', 'automl-gp'])('%s tries good regions far more often than random search', async (system) => {
    const good = async (startup: number): Promise<number> =>
      (await search({ system, systemOptions: { candidates: 20, startup } })).alphas.slice(8).filter((alpha) => alpha < 100).length
    expect(await good(8)).toBeGreaterThanOrEqual(7)
    expect(await good(20)).toBeLessThanOrEqual(4)
  })
})

describe.each([
  ['automl-cv', { points: 30 }, 30],
  ['automl-random', { candidates: 30 }, 30],
  ['automl-sha', { candidates: 18 }, 26],
  ['automl-tpe', { candidates: 30 }, 30],
  ['automl-gp', { candidates: 30 }, 30],
] as const)('%s', { timeout: 120_000 }, (system, systemOptions, count) => {
  const spec = { system, systemOptions }
  const out = tempFolder('search')
  const isAdaptive = system === 'automl-tpe' || system === 'automl-gp'
  // All searches send their tasks in the same way, so one of them stands for the others between processes.
  const fabrics = (['virtual', 'threads', 'mpi', 'hybrid'] as const).slice(0, system === 'automl-sha' && hasMpi() ? 4 : 2)
  let finished: ReturnType<typeof search> | undefined
  const alone = (): ReturnType<typeof search> => (finished ??= search(spec))

  it.each(fabrics)('finishes every trial on %s, even if a worker is lost', async (fabric) => {
    // With MPI, a lost process ends the run.
    const faults = fabric === 'virtual' || fabric === 'threads' ? ([{ rank: 1, kind: 'crash', afterOperations: 4 }] as const) : []
    const { run, history } = await search({ ...spec, fabric, workers: faults.length > 0 ? 4 : 2, faults })
    expect(run.summary).toMatchObject({ status: 'done', steps: count })
    expect(history.flatMap(({ results }) => results).filter((result) => 'scores' in result)).toHaveLength(2 * count)
    const one = await alone()
    if (isAdaptive) expect(run.summary.finalMetric).toBeCloseTo(one.run.summary.finalMetric!, 1)
    else expect(run.state['scores']).toEqual(one.run.state['scores'])
  })

  it('keeps the finished trials of an interrupted run, and continues with the same decisions', async () => {
    const stop = new AbortController()
    const half = await search({ ...spec, out }, { signal: stop.signal, onEvent: ({ type }) => void (type === 'step' && stop.abort()) })
    expect(half.run.summary.status).toBe('interrupted')
    const resumed = await search({ ...spec, out, resume: out })
    // The times are equal, too, so these trials did not run again.
    expect(resumed.history.slice(0, half.history.length)).toEqual(half.history)
    expect(resumed.run.state['scores']).toEqual((await alone()).run.state['scores'])
  })
})

it.each([
  [{ system: 'automl-cv', input: { model: input.model } }, 'the input has a model but no space'],
  [{ system: 'automl-cv', systemOptions: { points: 1000 }, input: {} }, 'the grid is too large'],
  [{ system: 'automl-tpe', input: { ...input, space: [{}, {}] } }, 'a model-based search needs one space'],
  [{ system: 'automl-sha', systemOptions: { maxResources: 91 } }, 'expected at most the 90 rows'],
  [{ system: 'automl-sha', input: { ...input, resource: 'maxIter' } }, 'maxResources is missing'],
])('rejects a search that cannot run, case %#', async (spec, message) => {
  await expect(search({ ...spec, workers: 2 })).rejects.toThrow(message)
})
