/** Chooses the method for a model, and applies it to rows in steps. */
import { blockRange } from '../../base/block-range.ts'
import type { Dataset } from '../../data/dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { ConfigError } from '../../base/errors.ts'
import type { Work } from '../../systems/explain/parts/explaining.ts'
import { rowRange } from './aligned-rows.ts'
import type { Setting, Split, Suited } from './explainer.ts'
import { integratedGradients } from './integrated-gradients.ts'
import { linearShap } from './linear-shap.ts'
import { sampledShapley } from './sampled-shapley.ts'
import { treeShap } from './tree-shap.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { CalibratedClassifierCV } from '../ensemble/calibrated-classifier.ts'
import { Pipeline } from '../pipeline.ts'
import type { AnyEstimator } from '../table.ts'
import { estimatorOf } from './model-outputs.ts'

/** The methods, from the most to the least preferred. */
const methods = {
  treeshap: (setting: Setting) => throughTemperature(treeShap, setting),
  linear: (setting: Setting) => throughTemperature(linearShap, setting),
  ig: integratedGradients,
  shapley: sampledShapley,
} as const

/** Exact TreeSHAP, the exact values of a linear model, integrated gradients, or sampled Shapley values. */
export type Method = keyof typeof methods

export const methodNames = Object.keys(methods) as Method[]

/** @throws {ConfigError} if the requested method does not suit the model */
export function chooseMethod(setting: Setting, requested: Method | 'auto'): Suited & { readonly method: Method } {
  for (const method of requested === 'auto' ? methodNames : [requested]) {
    // By default, a calibrated linear model is explained in probabilities.
    const suited = (requested === 'auto' && method === 'linear' ? linearShap : methods[method])(setting)
    if (suited) return { ...suited, method }
  }
  const expected = methodNames.filter((method) => methods[method](setting)).join(' or ')
  throw new ConfigError(`explain: the method ${requested} does not suit this model — expected ${expected}`)
}

const stepsOf = (model: object): readonly object[] => (model instanceof Pipeline ? model.steps_ : [model])

/** Applies an exact method to a classifier that is calibrated with a temperature, as in a search. That only scales its scores. */
function throughTemperature(method: (setting: Setting) => Suited | undefined, setting: Setting): Suited | undefined {
  const last: object = estimatorOf(setting.model)
  if (!(last instanceof CalibratedClassifierCV)) return method(setting)
  const { members, facts } = last['model']
  const [temperature] = facts.calibrations
  if (members.length > 1 || typeof temperature !== 'number' || facts.method !== 'decisionFunction') return undefined
  const steps = [...stepsOf(setting.model).slice(0, -1), ...stepsOf(members[0])] as [...Transformer[], AnyEstimator]
  const suited = method({ ...setting, model: Pipeline.ofFitted(steps) })
  if (suited?.unit !== 'score' && suited?.unit !== 'log-odds') return undefined
  // Two classes get the logits −s and s, whose difference is 2s.
  const factor = (last.classes_.length === 2 ? 2 : 1) / temperature
  const scaled = ({ prediction, base, contributions }: Split): Split => ({
    prediction: factor * prediction,
    base: factor * base,
    contributions: contributions.map((part) => factor * part),
  })
  return {
    ...suited,
    async open() {
      const explainer = await suited.open()
      return { explain: async (rows, classes) => (await explainer.explain(rows, classes)).map(scaled) }
    },
  }
}

/** The result for a row is its prediction, its base value, its gap, and then the contributions. */
export const headLength = 3

/** Explains `rowsPerStep` rows in each step. @param classes - The position of the class to explain in each row */
export async function splitRows(suited: Suited, rows: Dataset, classes: Int32Array, rowsPerStep: number): Promise<Work> {
  const explainer = await suited.open()
  const length = headLength + widthOf(rows)
  return {
    steps: Math.ceil(rows.rows / rowsPerStep),
    async partOf(step, rank, worldSize) {
      const first = step * rowsPerStep
      const count = Math.min(rowsPerStep, rows.rows - first)
      const { start, end } = blockRange(count, worldSize, rank)
      const part = new Float64Array(count * length)
      if (start === end) return part
      const splits = await explainer.explain(rowRange(rows, first + start, first + end), classes.subarray(first + start, first + end))
      for (const [i, { prediction, base, gap = 0, contributions }] of splits.entries()) {
        part.set([prediction, base, gap], (start + i) * length)
        part.set(contributions, (start + i) * length + headLength)
      }
      // A sum over workers turns −0 into 0, so a single worker does the same.
      return part.map((value) => value + 0)
    },
    topImportance: (result) => meanSizes(result, length - headLength).reduce((a, b) => Math.max(a, b)),
    [Symbol.asyncDispose]: async () => explainer.close?.(),
  }
}

/** The mean absolute contribution of each column in the results of {@link splitRows}. */
export function meanSizes(results: Float64Array, columns: number): Float64Array {
  const length = headLength + columns
  const sums = new Float64Array(columns)
  for (let at = headLength; at < results.length; at += length) for (let j = 0; j < columns; j++) sums[j] += Math.abs(results[at + j])
  return sums.map((sum) => sum / (results.length / length))
}
