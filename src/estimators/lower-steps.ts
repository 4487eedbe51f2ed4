/** Adds the steps before the last estimator of a pipeline to an ONNX graph. */
import { ConfigError } from '../base/errors.ts'
import { inputNames, metadataKeys, type TableJSON } from '../nn/onnx/metadata.ts'
import { lowerNext, lowerPreparation } from '../data/preprocessing/lower.ts'
import { elementKinds } from '../data/preprocessing/rule.ts'
import type { ColumnInfo } from '../data/preprocessing/table.ts'
import { Transformer } from '../data/preprocessing/transformer.ts'
import type { OnnxBuilder } from '../base/files/onnx.ts'
import type { Estimator } from './estimator.ts'
import type { Lowered } from './form.ts'
import { describeCheck } from './onnx-checks.ts'

type Step = Transformer | Estimator<object, unknown>

type ElementKind = 'float32' | 'float64'

/** The dtype of a step's input in an ONNX graph. */
export function inputKind(step: Step): ElementKind {
  return step instanceof Transformer ? step.fitted.dtype : step.exportsAs
}

/** Declares the inputs of the graph and adds the first step. @param to - The dtype of the output */
export function lowerFirstStep(step: Step, onnx: OnnxBuilder, to: ElementKind): string {
  if (step instanceof Transformer) {
    const { columns, gaps } = step.fitted
    const inputs = new Map<string, string>()
    const nameOf = inputNames(columns, onnx)
    const named = (column: ColumnInfo): string => {
      const input = nameOf(column)
      inputs.set(column.name, input)
      return input
    }
    const x = lowerPreparation(step.fitted, onnx, named, to)
    // The metadata records what the graph lacks: the format of each column in files, whether it had gaps, and the names of renamed inputs.
    const table = columns.map(({ words: _, ...column }, at) => {
      const input = inputs.get(column.name) ?? column.name
      return { ...column, ...(input !== column.name && { input }), ...(gaps?.includes(at) === false && ({ isRequired: true } as const)) }
    })
    onnx.describe(metadataKeys.table, JSON.stringify({ columns: table } satisfies TableJSON))
    return x
  }
  onnx.input('x', ['batch', step.nFeaturesIn_], step.exportsAs)
  return lowerStep(step, onnx, 'x', to)
}

/** Adds a step that gets the tensor `x`, and returns the name of its output. */
export function lowerStep(step: Step, onnx: OnnxBuilder, x: string, to: ElementKind): string {
  if (step instanceof Transformer) return lowerNext(step.fitted, onnx, x, to)
  describeCheck(onnx, x, step.takes)
  const found = hasOwnTransform(step) ? step.lowerTransform(onnx, x) : step.lower(onnx, x)
  if ('values' in found) return step.exportsAs === to ? found.values : onnx.emit('Cast', [found.values], { to: elementKinds[to] })
  throw new ConfigError(
    `Pipeline: the output of ${step.constructor.name} cannot be written as ONNX — expected a path that ends in .safetensors`,
  )
}

/** Whether an estimator both predicts and transforms, as KMeans does. Its `lower` then gives the predictions. */
function hasOwnTransform(step: object): step is { lowerTransform(onnx: OnnxBuilder, x: string): Lowered } {
  return 'lowerTransform' in step
}
