import type { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { ConfigError } from '../../../base/errors.ts'
import { networkAnswers, networkClasses } from '../../../nn/inference/network-answers.ts'
import { inputType, type Model } from '../../../nn/model.ts'
import type { PolicyJSON } from '../../../nn/onnx/metadata.ts'
import type { Predictions } from '../../../nn/predictor.ts'
import { type Answering, type Asked, refuseFlags } from './answering.ts'
import { type Answer, answersOf, requireTop } from './answers.ts'

/** Opens a network that reads numbers. */
export async function openNetwork(trained: TrainedModel, asked: Asked, answer = answererOf(trained, asked)): Promise<Answering> {
  const input = onlyInput(trained.model)
  // A pretrained model is too large for the usual batch.
  const predictor = await trained.predictor(trained.origin && !asked.typed?.includes('batchSize') ? {} : { batchSize: asked.batchSize })
  return {
    name: trained.model.name,
    model: trained,
    table: trained.table,
    input,
    answer: async (rows) => answer(await predictor.predict(rows)),
    [Symbol.asyncDispose]: () => predictor.close(),
  }
}

/** Returns a function that converts the output of a network to the requested predictions. */
export function answererOf(trained: TrainedModel, asked: Asked): (output: Predictions) => Answer[] {
  if (trained.origin && !trained.classes) refuseFlags(asked, ['top'], trained.model.name, 'a classifier', 'a model without classes')
  if (asked.values) return ({ shape: [rows = 0], values }) => answersOf({ rows, values }, asked)
  const names = networkClasses(trained)
  requireTop(asked.top, names)
  // Classes named 0, 1, 2, … are printed as numbers.
  const numbered = names?.every((name, number) => name === String(number)) ? { classes: [...names.keys()] } : {}
  return (output) => answersOf({ ...networkAnswers(trained, output), ...numbered }, asked)
}

function onlyInput(model: Model): { readonly name: string; readonly width: number } {
  const [first, ...others] = Object.entries(model.inputs)
  if (first === undefined || others.length > 0) {
    const names = Object.keys(model.inputs).join(', ')
    throw new ConfigError(`predict: ${model.name} has several inputs — expected one that gets the rows, got ${names}`)
  }
  const [name, spec] = first
  return { name, width: inputType(spec).shape.reduce((product, extent) => product * extent, 1) }
}

/** Converts the output of a policy to its best actions, or to a continuous action within its bounds. It ignores the other columns. */
export function actionsOf({ model }: TrainedModel, { environment }: PolicyJSON, asked: Asked): (output: Predictions) => Answer[] {
  const { actions, bounds } = environment
  const classes = Array.from({ length: actions }, (_, action) => action)
  if (bounds) refuseFlags(asked, ['top'], model.name, 'discrete actions', 'continuous ones')
  else requireTop(asked.top, classes)
  return ({ shape: [rows = 0, columns = 0], values: all }) => {
    const values = Float32Array.from({ length: rows * actions }, (_, at) => {
      const i = at % actions
      const value = all[Math.floor(at / actions) * columns + i]!
      return bounds ? Math.min(bounds.high[i]!, Math.max(bounds.low[i]!, value)) : value
    })
    return answersOf({ rows, values, ...(!bounds && { classes, scores: 'scores' }) }, asked)
  }
}
