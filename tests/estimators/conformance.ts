/**
 * The tests that every estimator must pass. The expected predictions come from scikit-learn, through tests/golden/estimators/FAMILY.py.
 * Every option must change them in at least one variant.
 */
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { describe, expect, it } from 'vitest'
import { type Estimator, type FitOptions, loadEstimator, OnnxModel, type Rows } from '../../dist/estimators/index.js'
import { data } from '../../dist/index.js'
import { slowUnless } from '../slow.ts'

type Answer = ArrayLike<number> | data.Dataset
type Answers = Answer | Promise<Answer>
type Model = Estimator<object, unknown>
type Target = 'classes' | 'two' | 'values' | 'amounts' | null

/**
 * An estimator and its tolerances. A distance is the fraction of rows whose class or cluster differs, or the largest difference between two
 * predictions.
 */
export interface Case {
  readonly make: (options?: object) => Model
  readonly target: Target
  /** The features (default: `x`). `counts` are integers, mostly 0. */
  readonly x?: 'x' | 'counts'
  /** Options for all tests except the golden variants (default: none). */
  readonly options?: object
  /** The method whose results are compared (default: `predict`). */
  readonly method?: string
  /** A system that the estimator must reject. */
  readonly refuses?: string
  /**
   * The largest allowed distances (default: 1e-6 for values, 0 for classes). `false` means that the estimator must reject this input with
   * one line.
   */
  readonly apart?: Partial<Record<'workers' | 'weights' | 'sparse' | 'order' | 'golden' | 'onnx', number | false>>
  /** Options that no golden variant changes, and why. */
  readonly alike?: Readonly<Record<string, string>>
}

interface Golden {
  readonly options: Readonly<Record<string, unknown>>
  readonly x: 'x' | 'counts'
  readonly target: Target
  readonly method: string
  readonly answers: readonly number[]
}

const read = (name: string): unknown => JSON.parse(readFileSync(new URL(`../golden/estimators/${name}.json`, import.meta.url), 'utf8'))
const rows = read('rows') as Readonly<Record<'x' | 'counts', number[][]> & Record<'classes' | 'two' | 'values' | 'amounts', number[]>>
const n = rows.values.length
const targetOf = (target: Target) =>
  target === null ? undefined : target === 'values' || target === 'amounts' ? Float64Array.from(rows[target]) : rows[target]
const camel = (name: string): string => name.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase())

/** Defines the tests for the estimators of a family, including the comparison with FAMILY.json. */
export function conform(family: string, cases: Readonly<Record<string, Case>>): void {
  const golden = (read(family) as { readonly estimators: Readonly<Record<string, readonly Golden[]>> }).estimators

  describe.each(Object.entries(cases))(
    '%s',
    (name, { make, target, x: which = 'x', options, method = 'predict', refuses, apart = {}, alike = {} }) => {
      const x = rows[which]
      const y = targetOf(target)
      const ask = async (model: Model, of: Rows = x, by = method): Promise<number[]> => {
        const answers = await (model as unknown as Readonly<Record<string, (rows: Rows) => Answers>>)[by]!(of)
        return Array.from('features' in answers ? answers.features.values : answers)
      }
      const learn = (how: FitOptions = {}, model = make(options), from: Rows = x, to: ArrayLike<number> | undefined = y): Promise<Model> =>
        model.fit(from, to as number[], { fabric: 'virtual', ...how })
      let shared: Promise<Model> | undefined
      /** The model of all rows, for the tests that do not change it. */
      const plain = (): Promise<Model> => (shared ??= learn())
      const areLabels = method === 'predict' && target !== 'values'
      const distance = (a: readonly number[], b: readonly number[]): number => {
        expect(a.length).toBe(b.length)
        expect(a.some(Number.isNaN)).toBe(false)
        if (areLabels) return a.filter((answer, i) => answer !== b[i]).length / a.length
        return a.reduce((most, answer, i) => Math.max(most, Math.abs(answer - b[i]!)), 0)
      }
      const allowed = (promise: keyof typeof apart): number => (apart[promise] as number | undefined) ?? (areLabels ? 0 : 1e-6)
      const pick = <T>(all: ArrayLike<T>, numbers: readonly number[]): T[] => numbers.map((row) => all[row]!)

      it('a second fit starts from scratch, and a clone is not fitted', async () => {
        const model = await learn()
        const first = await ask(model)
        const half = Array.from({ length: n / 2 }, (_, i) => i)
        await learn({}, model, pick(x, half), y && pick(y, half))
        expect(await ask(await learn({}, model))).toEqual(first)
        const clone = model.clone()
        expect(clone.options).toEqual(model.options)
        await expect((async () => ask(clone))()).rejects.toThrow(`${name}: not fitted — call fit first`)
      })

      it('learns the same with three workers', slowUnless(name === 'KMeans' || name === 'Ridge'), async () => {
        expect(distance(await ask(await learn({ workers: 3, fabric: 'threads' })), await ask(await plain()))).toBeLessThanOrEqual(
          allowed('workers'),
        )
      })

      it('learns the same from rows in another order', async () => {
        const order = Array.from({ length: n }, (_, i) => (i * 7) % n)
        const model = await learn({}, undefined, pick(x, order), y && pick(y, order))
        expect(distance(await ask(model), await ask(await plain()))).toBeLessThanOrEqual(allowed('order'))
      })

      it('counts a row of weight 2 twice, and ignores a row of weight 0', async () => {
        const sampleWeight = Float64Array.from({ length: n }, (_, row) => row % 3)
        if (apart.weights === false) return expect(learn({ sampleWeight })).rejects.toThrow(/sampleWeight|weight/)
        const repeated = Array.from({ length: n }, (_, row) => Array<number>(row % 3).fill(row)).flat()
        const other = await learn({}, undefined, pick(x, repeated), y && pick(y, repeated))
        expect(distance(await ask(await learn({ sampleWeight })), await ask(other))).toBeLessThanOrEqual(allowed('weights'))
      })

      it('learns the same from sparse and dense rows', async () => {
        const dense = data.fromArrays({ features: x.map((row) => row.map((value, j) => (j === 1 && value < 1 ? 0 : value))) })
        const filled = x.map((row) => row.flatMap((value, j) => (value === 0 || (j === 1 && value < 1) ? [] : [[j, value] as const])))
        const starts = Int32Array.from([0, ...filled.map((_, row) => filled.slice(0, row + 1).flat().length)])
        const columns = Int32Array.from(filled.flat(), ([column]) => column)
        const sparse = data.fromSparse({ starts, columns, values: Float32Array.from(filled.flat(), ([, value]) => value), width: 4 })
        if (apart.sparse === false) return expect(learn({}, undefined, sparse)).rejects.toThrow(/sparse/)
        const [of, others] = [await learn({}, undefined, sparse), await learn({}, undefined, dense)]
        expect(distance(await ask(of, sparse), await ask(others, dense))).toBeLessThanOrEqual(allowed('sparse'))
      })

      it('predicts the same after save and load, and as ONNX', async () => {
        const folder = mkdtempSync(join(tmpdir(), 'tutti-estimator-'))
        const model = await plain()
        const path = join(folder, 'below', 'model.safetensors')
        model.save(path)
        expect(await ask(make().load(path))).toEqual(await ask(model))
        const loaded = loadEstimator(path) as Model
        expect(loaded.constructor.name).toBe(name)
        expect(await ask(loaded)).toEqual(await ask(model))
        if (apart.onnx === false) return expect(() => model.toOnnx()).toThrow(/cannot be written as ONNX/)
        const session = await InferenceSession.create(model.toOnnx())
        const found = await session.run({ x: new Tensor('float32', Float32Array.from(x.flat()), [n, 4]) })
        if (found['class']) {
          model.save(join(folder, 'model.onnx'))
          const read = await OnnxModel.read(join(folder, 'model.onnx')).predict(x)
          expect(Array.from(read, String)).toEqual(Array.from(found['class'].data as readonly string[]))
        }
        const answers = Array.from(
          (found['class'] ?? found['cluster'] ?? found['value'])!.data as ArrayLike<string | number | bigint>,
          Number,
        )
        // The graph returns class labels, which equal the class numbers here.
        const own = found['class'] || found['cluster'] ? await ask(model, x, 'predict') : await ask(model)
        const most = apart.onnx ?? (found['value'] ? 1e-4 : 0)
        const off = found['value']
          ? Math.max(...answers.map((answer, i) => Math.abs(answer - own[i]!)))
          : answers.filter((answer, i) => answer !== own[i]).length / n
        expect(off).toBeLessThanOrEqual(most)
      })

      it('handles one row, one column and constant columns, or rejects them with one line', async () => {
        const odd: readonly (readonly [number[][], ArrayLike<number> | undefined])[] = [
          [x.slice(0, 1), y && pick(y, [0])],
          [x.map(([first = 0]) => [first]), y],
          [x.map(([first = 0]) => [first, 3, 0]), y],
          [x.map(() => [1, 2]), y],
        ]
        for (const [some, to] of odd) {
          const answers = await learn({}, undefined, some, to).then(
            (model) => ask(model, some),
            (error: Error) => error.message,
          )
          if (typeof answers === 'string') expect(answers).toMatch(/^[^\n]+ — expected [^\n]+$/)
          else expect(answers.every(Number.isFinite)).toBe(true)
        }
      })

      it('rejects invalid input with one line', async () => {
        const refusals: [() => Promise<unknown>, RegExp][] = [
          [() => learn({ worker: 2 } as object), /did you mean workers/],
          [
            () => make().fit({ values: new Float32Array(600), rows: 7 }, y as number[]),
            /wrong number of values — expected a multiple of 7 rows, got 600/,
          ],
          [() => learn({ signal: AbortSignal.abort() }), /aborted/],
        ]
        if (refuses !== undefined)
          refusals.push([() => learn({ system: refuses }), new RegExp(`${name}: ${refuses} learns .* — expected a system that learns`)])
        if (y !== undefined) {
          refusals.push([() => make().fit(x), /the target is missing — expected .+ as y/])
          refusals.push([() => make().fit(x, y.slice(1) as number[]), /y has the wrong length — expected 150, one value per row, got 149/])
        }
        for (const [refused, message] of refusals) {
          const error = await refused().then(
            () => undefined,
            (reason: Error) => reason,
          )
          expect(error?.message).toMatch(message)
          expect(error?.message).not.toContain('\n')
        }
        const fitted = await plain()
        await expect((async () => ask(fitted, [[1, 2, 3, 4, 5, 6]]))()).rejects.toThrow(/rows have 6 columns — expected 4, as in fit/)
        expect(() => make({ nonsense: 1 })).toThrow(`${name}: no option nonsense`)
      })

      const variants = golden[name] ?? []
      it('has a golden variant for each option', () => {
        const changed = new Set(variants.flatMap((variant) => Object.keys(variant.options)))
        const others = Object.keys(make().options).filter((option) => !changed.has(option) && !(option in alike) && option !== 'seed')
        expect(others).toEqual([])
        const texts = variants.map(({ answers }) => answers.join())
        expect(new Set(texts).size).toBe(texts.length)
      })

      it.each(variants.map((variant) => [JSON.stringify(variant.options).slice(0, 80), variant] as const))(
        'predicts like scikit-learn: %s',
        async (_, variant) => {
          const model = await learn({}, make(variant.options), rows[variant.x], targetOf(variant.target))
          const answers = await ask(model, rows[variant.x], camel(variant.method))
          const labels = variant.method === 'predict' && target !== 'values'
          const off = labels
            ? answers.filter((answer, i) => answer !== variant.answers[i]).length / n
            : Math.max(...answers.map((answer, i) => Math.abs(answer - variant.answers[i]!)))
          expect(answers.length).toBe(variant.answers.length)
          expect(off).toBeLessThanOrEqual((apart.golden as number | undefined) ?? (labels ? 0 : 1e-5))
        },
      )
    },
  )
}
