/** Fits, asks and exports the members of an ensemble, which are estimators or pipelines. */
import { type GroupedFitOptions, optionsForRows } from '../model-selection/groups.ts'
import type { Dataset } from '../../data/dataset.ts'
import { take } from '../../data/rows/take.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Kind, required } from '../../base/option-checks.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import type { Estimator } from '../estimator.ts'
import { after, type Eventually } from '../eventually.ts'
import { type Member, memberKind } from '../meta-estimator.ts'
import type { RawRows } from '../pipeline.ts'
import type { AnyEstimator } from '../table.ts'
import { unrecorded } from '../unrecorded.ts'
import type { Doubles } from '../doubles.ts'
import { inputKind, lowerStep } from '../lower-steps.ts'
import { describeCheck } from '../onnx-checks.ts'

/** Members with their names, such as `[['forest', new RandomForestClassifier()], ['svc', new SVC()]]`. */
export type NamedMembers = readonly (readonly [name: string, model: Member])[]

/** The check of the option `estimators`. */
export const namedMembers: Kind = required({
  expected: "a list such as [['ridge', new Ridge()], ['lasso', new Lasso()]], with different names without __",
  fits: (value) =>
    Array.isArray(value) &&
    value.length > 0 &&
    value.every((entry) => Array.isArray(entry) && typeof entry[0] === 'string' && !entry[0].includes('__') && memberKind.fits(entry[1])) &&
    new Set((value as NamedMembers).map(([name]) => name)).size === value.length,
})

/** A method that returns numbers for every row. */
export type Method = 'predictProba' | 'decisionFunction' | 'predict'

/** The member itself, or the last step of a pipeline. */
export const lastStep = (member: Member): AnyEstimator => ('steps_' in member ? (member.steps.at(-1) as AnyEstimator) : member)

/** The steps of a fitted member. An estimator is its own only step. */
export const fittedSteps = (member: Member): readonly (Transformer | Estimator<object, unknown>)[] =>
  'steps_' in member ? member.steps_ : [member]

/** The classes of a fitted member. Empty for a regressor. */
export const classesOf = (member: Member): readonly (number | string)[] =>
  (fittedSteps(member).at(-1) as { readonly classes_?: readonly (number | string)[] }).classes_ ?? []

/** @throws {ConfigError} if a member does not suit the task */
export function requireTask(who: string, members: readonly Member[], task: 'classes' | 'values'): void {
  const wrong = members.map(lastStep).find((last) => (last as unknown as { readonly task: string }).task !== task)
  if (wrong === undefined) return
  const expected = task === 'classes' ? 'a classifier' : 'a regressor'
  throw new ConfigError(`${who}: ${wrong.constructor.name} does not predict ${task} — expected ${expected}`)
}

/** Fits a clone of a member. @param rows - The row numbers to fit on (default: all) */
export function fitMember(member: Member, data: Dataset, how: GroupedFitOptions, rows?: Int32Array): Promise<Member> {
  return (member.clone() as AnyEstimator).fit(rows ? take(data, rows) : data, optionsForRows(member, unrecorded(how), rows))
}

/** Calls a method of a fitted member. For a classifier, `predict` gives class numbers. @throws {ConfigError} if it has no such method */
export function ask(member: Member, method: Method, x: RawRows): Eventually<Float64Array> {
  const last = lastStep(member)
  if (!(method in last)) throw new ConfigError(`ensemble: ${last.constructor.name} has no ${method} — expected an estimator that has it`)
  const answers = (member as unknown as Record<Method, (x: RawRows) => Eventually<ArrayLike<number>>>)[method](x)
  const classes = classesOf(member)
  return after(answers, (found) => {
    const values = found instanceof Float64Array ? found : new Float64Array(found)
    return method === 'predict' && typeof classes[0] === 'number' ? values.map((label) => classes.indexOf(label)) : values
  })
}

/**
 * Adds a fitted member to an ONNX graph, and returns the float64 tensor `[batch, n]` that `ask` would compute.
 * @param x - A numeric tensor of any dtype, with codes for categories
 * @throws {ConfigError} if the member cannot be exported
 */
export function lowerMember(member: Member, method: Method, graph: Doubles, x: string): string {
  const { onnx } = graph
  const steps = fittedSteps(member)
  const last = steps.at(-1) as AnyEstimator
  if (steps.some((step) => step instanceof Transformer && step.fitted.parts.some((part) => part.steps[0]?.rule.takesTexts)))
    throw new ConfigError(
      'ensemble: a member that vectorises text cannot be written as ONNX — expected the vectoriser in a Pipeline before the ensemble',
    )
  // The cast also gives each member a separate tensor, for the check of the values that it accepts.
  const own = graph.cast(x, inputKind(steps[0]))
  const rows = steps.slice(0, -1).reduce((before, step, at) => lowerStep(step, onnx, before, inputKind(steps[at + 1])), own)
  describeCheck(onnx, rows, last.takes)
  const found = last.lower(onnx, rows, last.exportsAs, method)
  if (method === 'predictProba' && 'probabilities' in found) return graph.cast(found.probabilities)
  if (method !== 'predictProba' && 'values' in found) return graph.cast(found.values)
  if (method === 'predict' && classesOf(member).length > 0) return graph.cast(graph.node('ArgMax', [Object.values(found)[0]], { axis: 1 }))
  throw new ConfigError(
    `ensemble: ${method} of ${last.constructor.name} cannot be written as ONNX — expected a path that ends in .safetensors`,
  )
}

/**
 * The first of the methods that a fitted member supports. They are tried on a row, because support may depend on the options.
 * @throws {ConfigError} if it supports none
 */
export async function firstMethod(member: Member, methods: readonly Method[], data: Dataset): Promise<Method> {
  const [method, ...others] = methods
  try {
    await ask(member, method, take(data, 1))
    return method
  } catch (error) {
    if (others.length === 0 || !(error instanceof ConfigError)) throw error
    return firstMethod(member, others, data)
  }
}

/** The weighted mean of arrays of equal length. @param weights - One per array (default: equal weights) */
export function weightedMean(all: readonly Float64Array[], weights: readonly number[] = all.map(() => 1)): Float64Array {
  const sums = new Float64Array(all[0].length)
  for (const [at, values] of all.entries()) {
    const weight = weights[at]
    for (let i = 0; i < sums.length; i++) sums[i] += weight * values[i]
  }
  const total = weights.reduce((a, b) => a + b)
  for (let i = 0; i < sums.length; i++) sums[i] /= total
  return sums
}
