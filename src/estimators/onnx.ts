import { elementKinds } from '../data/preprocessing/rule.ts'
import { OnnxBuilder } from '../base/files/onnx.ts'
import { metadataHeadOf } from '../stored/format.ts'
import { onnxFormat } from '../stored/onnx.ts'
import type { Lowered } from './form.ts'
import type { Seen } from './seen.ts'

/**
 * Exports an estimator as an ONNX graph. The input is `x` `[batch, columns]`, unless `before` declares others. The output is `value`,
 * `cluster`, or `class` with `probabilities` or `scores`. An output name gets the suffix `_` if a column has the same name.
 * @param dtype - The dtype of the input and of numeric outputs
 * @param lower - Adds the nodes that compute the predictions from the named tensor
 * @param before - Adds the preprocessing, and returns the name of its output tensor
 */
export function exportEstimator(
  title: string,
  { width, classes }: Seen,
  dtype: 'float32' | 'float64',
  lower: (onnx: OnnxBuilder, x: string) => Lowered,
  before: (onnx: OnnxBuilder) => string = (onnx) => {
    onnx.input('x', ['batch', width], dtype)
    return 'x'
  },
): Uint8Array {
  const onnx = new OnnxBuilder()
  for (const [key, value] of Object.entries(metadataHeadOf(onnxFormat))) onnx.describe(key, value)
  const found = lower(onnx, before(onnx))
  const named = (tensor: string, name: string, columns: number): void => {
    const as = onnx.unique(name)
    // Some operators, such as those of trees, output float32 regardless of their input.
    if (dtype === 'float64') onnx.node('Cast', [tensor], { to: elementKinds.float64 }, [as])
    else onnx.node('Identity', [tensor], {}, [as])
    onnx.output(as, ['batch', columns], dtype)
  }
  const best = (scores: string): string => onnx.emit('ArgMax', [scores], { axis: 1, keepdims: 0 })
  if ('values' in found) named(found.values, 'value', found.columns)
  else if ('clusters' in found) {
    const [cluster] = onnx.node('Identity', [best(found.clusters)], {}, [onnx.unique('cluster')])
    onnx.output(cluster, ['batch'], 'int64')
    if (found.memberships) named(found.memberships.tensor, 'probabilities', found.memberships.columns)
  } else {
    const [[kind, answers]] = Object.entries(found)
    const labels = { keys_int64s: classes.map((_, number) => number), values_strings: classes.map(String) }
    const [label] = onnx.node('LabelEncoder', [best(answers)], labels, [onnx.unique('class')], 'ai.onnx.ml')
    onnx.output(label, ['batch'], 'string')
    if ('votes' in found) named(found.probabilities, 'probabilities', classes.length)
    else named(answers, kind, classes.length)
  }
  return onnx.finishFile(title)
}
