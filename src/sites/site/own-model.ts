/** Builds the preprocessing and the model of a request at a site. */
import { isAbsolute, join } from 'node:path'
import { decodeSafetensors } from '../../base/files/safetensors.ts'
import { bytesInText } from '../../base/memory/bytes-in-text.ts'
import { shownText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { transformerFrom } from '../../data/preprocessing/column-transformer.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import { modelFromBytes } from '../../estimators/recipe.ts'
import type { AnyEstimator } from '../../estimators/table.ts'
import { loadPretrained } from '../../nn/inference/load-pretrained.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { type Model, modelFromJSON, type ModelJSON } from '../../nn/model.ts'
import { highestClass } from '../../systems/shared/highest-class.ts'
import { requireOfferedEstimator } from '../shared/offered.ts'
import { pretrainedHash, withTemplate } from '../shared/pretrained.ts'
import { most } from '../shared/fields.ts'
import type { RequestFor } from '../shared/request.ts'
import type { Network } from '../shared/training.ts'
import type { Predicting } from '../shared/scores.ts'
import { Refusal, refuseUnless, type Rules } from './rules.ts'

export const tooMuchMemory = 'the request needs more memory than the site has, or than its rules allow'

/** Applies the preprocessing of a request. */
export function prepared({ preparation, epsilon }: RequestFor<'train' | 'score'>, { memory }: Rules): (rows: Dataset) => Dataset {
  const steps = preparation.map((json) => transformerFrom({ ...(json as unknown as TransformerJSON), sparseThreshold: 0 }))
  const width = Math.max(0, ...steps.map((step) => step.getFeatureNamesOut().length))
  refuseUnless(width <= most.features, `the preprocessing has more than ${most.features} columns`)
  return (rows) => {
    refuseUnless(memory === null || 4 * width * rows.rows <= bytesInText(memory)!, tooMuchMemory)
    const result = steps.reduce((before, step) => step.transform(before), rows)
    return epsilon === undefined ? result : withoutGaps(result)
  }
}

/** An error about a missing value would tell the coordinator about a row, without any noise. */
function withoutGaps(rows: Dataset): Dataset {
  const values = Float32Array.from(rows.features.values, (value) => (Number.isFinite(Math.fround(value)) ? value : 0))
  return changeDataset(rows, { features: { dtype: 'float32', shape: rows.features.shape, values } })
}

/** The network of a request. A pretrained model comes from the list in the rules, never from a name in the request. */
export async function ownNetwork({ model: json, values, pretrained }: Network, dir: string, rules: Rules): Promise<Model | TrainedModel> {
  const model = modelFromJSON(json as unknown as ModelJSON)
  const length = model.parameters.reduce((sum, { shape }) => sum + shape.reduce((a, b) => a * b, 1), 0)
  refuseUnless(4 * length <= bytesInText(rules.memory ?? '4GB')!, tooMuchMemory)
  if (!pretrained) return values ? new TrainedModel(model, values) : model
  for (const name of rules.models) {
    const own = await loadPretrained(name.startsWith('hf:') || isAbsolute(name) ? name : join(dir, name))
    const table = withTemplate(own.table, pretrained)
    if (pretrainedHash(model, { values: own.values, table }) === pretrained.hash)
      return new TrainedModel(model, { ...own.values, ...values }, table)
  }
  throw new Refusal(`it has no equal copy of the model ${shownText(pretrained.name)} (its owner must add it to models in the rules)`)
}

type Loaded = AnyEstimator & { predictProba?(x: Dataset): Float64Array | Promise<Float64Array>; readonly exactCenters_?: Float64Array }

/** The estimator of a request, with its options. The bytes name their class, too, and only the checked name may decide. */
export function ownEstimator(name: string, bytes: Uint8Array): Loaded {
  const { metadata } = decodeSafetensors(bytes, 'the model')
  refuseUnless(metadata['estimator'] === requireOfferedEstimator(name), `the model is no ${name}`)
  return modelFromBytes(bytes, 'the model') as Loaded
}

/** Predicts with an estimator. @param prepare - Converts rows to its input */
export function estimatorAt(model: Loaded, prepare: (rows: Dataset) => Dataset): Predicting {
  return {
    clusters: model.exactCenters_ && model.exactCenters_.length / model.nFeaturesIn_,
    async predict(rows) {
      const x = prepare(rows)
      // The link needs its heartbeats between the predictions for many columns.
      await new Promise(setImmediate)
      const shares = rows.classes?.length === 2 ? await model.predictProba?.(x) : undefined
      return { predicted: await model.predict(x), shares: shares?.filter((_, at) => at % 2 === 1) }
    },
  }
}

/** Predicts with a network. */
export function networkAt(
  model: TrainedModel,
  prepare: (rows: Dataset) => Dataset,
  options: Parameters<TrainedModel['predict']>[1],
): Predicting {
  return {
    async predict(rows) {
      await new Promise(setImmediate)
      const { values } = await model.predict(prepare(rows), options)
      if (!rows.classes) return { predicted: values }
      const width = values.length / rows.rows
      const margin = (row: number): number => (width === 1 ? values[row]! : values[2 * row + 1]! - values[2 * row]!)
      const shares = width <= 2 ? Float64Array.from({ length: rows.rows }, (_, row) => 1 / (1 + Math.exp(-margin(row)))) : undefined
      return { predicted: shares?.map(Math.round) ?? highestClass(Float64Array.from(values), width), shares }
    },
  }
}
