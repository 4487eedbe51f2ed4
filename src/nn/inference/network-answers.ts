import { upTo } from '../../base/up-to.ts'
import { elementsPerSample, outputNamed, elementCount } from '../graph/graph.ts'
import { type Model, inputType } from '../model.ts'
import type { Predictions } from '../predictor.ts'
import { scoresOf } from '../scores.ts'
import type { ModelTable } from './model-rows.ts'
import type { Answers } from './prediction.ts'
import { type Answerer, type AnswerOptions, columnInputs, type Inputs, type NumberInputs } from './answerer.ts'
import { generates } from './generation/generates.ts'
import { namedColumns } from '../../data/preprocessing/column-block.ts'
import { namedInputs } from './match-arrays.ts'

interface Network {
  readonly model: Model
  readonly table: ModelTable
}

/** The classes that a network chooses from, or undefined if it outputs values. Classes without names have numbers. */
export function networkClasses({ model, table: { classes, origin, labels, isRegression } }: Network): Answers['classes'] {
  if (labels || isRegression) return undefined
  // A pretrained model without classes returns embeddings, or scores that do not exclude each other.
  if (origin && !classes) return undefined
  const { shape } = outputNamed(model.graph, 'output')
  const width = elementsPerSample(shape)
  const dims = shape.length - Number(elementsPerSample(shape.slice(0, 1)) === 1)
  return dims === 1 && width > 1 ? upTo(width).map((at) => classes?.[at] ?? at) : undefined
}

/** @param predict - The method `predict` of the network */
export function networkAnswerer(
  network: Network,
  predict: (rows: never, options: AnswerOptions['network']) => Promise<Predictions>,
): Answerer {
  const { model, table } = network
  const classes = networkClasses(network)
  // Without the names of classes, the network may also be a regression, so its values are kept.
  const ofClasses = classes && { classes, scores: scoresOf(model), isVector: !table.classes }
  return {
    name: model.name,
    inputs: networkInputs(network),
    task: generates(network) ? 'texts' : table.policy || table.labels ? 'other' : classes ? 'classes' : 'values',
    classes,
    async answer(block, options) {
      const given = 'given' in block ? block.given : 'values' in block ? block.values : block
      const { shape, values, texts, probabilities } = await predict(given as never, options.network)
      if (table.labels && options.form !== 'raw') return { rows: shape[0] ?? 0, values: probabilities!, labels: table.labels }
      return { rows: shape[0] ?? 0, values, ...(texts ? { texts } : options.form !== 'raw' && ofClasses) }
    },
  }
}

function networkInputs({ model, table }: Network): Inputs {
  if (table.text) {
    const { column, secondColumn, answers } = table.text
    return { kind: 'texts', column, secondColumn, ...(generates({ model, table }) && { isPrompt: true, isExact: answers }) }
  }
  if (table.image) return { kind: 'images', resize: table.image }
  const names = Object.keys(model.inputs)
  if (names.length !== 1 || table.preparation?.takesBlocks === false) return { kind: 'other', names }
  if (table.preparation) return columnInputs(table.preparation.fitted, table.preparation.fitted.dtype)
  const { shape, dtype } = inputType(model.inputs[names[0]!]!)
  const numbers: NumberInputs = {
    kind: 'numbers',
    name: names[0]!,
    width: elementCount(shape),
    // float32 would round large ids.
    dtype: dtype === 'int32' ? 'float64' : 'float32',
    parts: namedInputs(model),
    isScaled: table.scaled !== undefined,
  }
  return table.columns ? { ...numbers, kind: 'columns', like: namedColumns(table.columns) } : numbers
}
