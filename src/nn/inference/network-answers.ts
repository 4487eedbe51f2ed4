import { upTo } from '../../base/up-to.ts'
import { elementsPerSample, outputNamed, elementCount } from '../graph/graph.ts'
import { type Model, inputType } from '../model.ts'
import type { Predictions } from '../predictor.ts'
import { labelProbabilities, scoresOf } from '../scores.ts'
import { type ModelTable, rowKindOf } from './model-rows.ts'
import type { Answers } from './prediction.ts'
import { type Answerer, type AnswerOptions, type Block, columnInputs, type Inputs, type NumberInputs } from './answerer.ts'
import { generates } from './generation/generates.ts'
import { namedColumns } from '../../data/preprocessing/column-block.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { namedInputs } from './match-arrays.ts'
import { areFiles, mediaOf } from '../media/media-of.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { gpuBatchSize } from './gpu-batch-size.ts'
import { inferenceGraph } from '../training-graph.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'

interface Network {
  readonly model: Model
  readonly table: ModelTable
}

/** The classes that a network chooses from, or undefined if it outputs values. Classes without names have numbers. */
export function networkClasses({ model, table: { classes, origin, labels, isRegression, media } }: Network): Answers['classes'] {
  if (labels || isRegression || media?.target) return undefined
  // A pretrained model without classes returns embeddings, or scores that do not exclude each other.
  if (origin && !classes) return undefined
  const { shape } = outputNamed(model.graph, 'output')
  const width = elementsPerSample(shape)
  const dims = shape.length - Number(elementsPerSample(shape.slice(0, 1)) === 1)
  return dims === 1 && width > 1 ? upTo(width).map((at) => classes?.[at] ?? at) : undefined
}

/** Whether a network has learned two classes with one output, as a reranker does. That is the logit of the second. */
export const scoresTwoClasses = ({ model, table }: Network): boolean =>
  table.classes?.length === 2 && elementsPerSample(outputNamed(model.graph, 'output').shape) === 1

/** The default of the option `batchSize` on a GPU. */
export const gpuBatchSizeOf = remembered(({ model, table }: Network): number => gpuBatchSize(inferenceGraph(model), rowKindOf(table)))

/** The rows in the form that the method `predict` of a network takes. */
export const rowsOfBlock = (block: Block): object => ('given' in block ? block.given : 'values' in block ? block.values : block)

/** @param predict - The method `predict` of the network */
export function networkAnswerer(
  network: Network,
  predict: (rows: never, options: AnswerOptions['network'], notes: RowNotes) => Promise<Predictions>,
): Answerer {
  const { model, table } = network
  const classes = networkClasses(network)
  // Without the names of classes, the network may also be a regression, so its values are kept.
  const ofClasses = classes && { classes, scores: scoresOf(model), isVector: !table.classes }
  const media = mediaOf(table)
  function meaningOf(values: Answers['values'], { form }: AnswerOptions): Partial<Answers> | undefined {
    if (form === 'raw') return undefined
    return table.labels ? { values: labelProbabilities(model, values as F32), labels: table.labels } : ofClasses
  }
  return {
    name: model.name,
    inputs: networkInputs(network),
    task: generates(network) ? 'texts' : table.policy || table.labels || media?.target ? 'other' : classes ? 'classes' : 'values',
    classes,
    canUseGpu: true,
    async answer(block, options, notes) {
      const given = rowsOfBlock(block)
      if (media && ('files' in block || areFiles(given, media))) {
        const { answerFiles, filesOfRows } = await import('../media/file-answers.ts')
        const named = 'files' in block ? block : { files: filesOfRows(given as unknown[], media) }
        const compute = async (rows: Float32Array) => (await predict(rows as never, options.network, notes)).values
        const { device, batchSize } = options.network ?? {}
        const gpuRows = device === 'gpu' ? (batchSize ?? gpuBatchSizeOf(network)) : undefined
        const answers = await answerFiles(named, media, { ...options, gpuRows }, notes, compute)
        return { ...answers, ...meaningOf(answers.values, options) }
      }
      const { shape, values, texts } = await predict(given as never, options.network, notes)
      return { rows: shape[0] ?? 0, values, ...(texts ? { texts } : meaningOf(values, options)) }
    },
  }
}

function networkInputs({ model, table }: Network): Inputs {
  if (table.text) {
    const { column, secondColumn, answers, inputColumn, systemColumn } = table.text
    const learned = { column, ...(inputColumn && { inputColumn }), ...(systemColumn && { systemColumn }) }
    return { kind: 'texts', column, secondColumn, ...(generates({ model, table }) && { isPrompt: true, isExact: answers, learned }) }
  }
  const media = mediaOf(table)
  if (media) return { kind: 'files', media }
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
