/** The model of label propagation: the training rows with their label distributions. New rows average those of similar rows. */
import type { Dataset } from '../../data/dataset.ts'
import { type GraphKernel, lowerExponents, matrix, sessionOf } from '../../systems/few-labels/parts/label-graph.ts'
import { layOutSearch, search } from '../../systems/neighbours/parts/search.ts'
import { workbench } from '../../data/metrics/workbench.ts'
import type { F32, F64 } from '../../base/memory/dtype.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import { defineForm, type Graph, type Lowered } from '../form.ts'
import { blocksOf } from '../matrix.ts'
import { lowerNearest } from '../neighbours/lower-neighbours.ts'
import { Doubles } from '../doubles.ts'

/** The learned arrays. */
export interface LabelledGraph {
  /** `[n, d]` */
  readonly rows: NamedTensor
  /** `[n, classes]`. A row sums to 1, or to 0 if no label has reached it. */
  readonly distributions: NamedTensor
  /** The fraction of the labelled rows in each class. It is the prediction where no label has arrived. */
  readonly prior: NamedTensor
  /** The number of steps of the fit, `[1]`. */
  readonly steps: NamedTensor
}

export const labelledGraph = defineForm<LabelledGraph>(
  'label distributions',
  ['rows', 'distributions', 'prior', 'steps'],
  (state) => state as unknown as LabelledGraph,
  ({ rows, distributions, prior, steps }) => ({ rows, distributions, prior, steps }),
)

/** Scales each row to sum 1, in place. A row of zeros becomes `otherwise`. */
export function normaliseRows(scores: Float64Array, otherwise: Float64Array): Float64Array {
  const classes = otherwise.length
  for (let first = 0; first < scores.length; first += classes) {
    let sum = 0
    for (let c = 0; c < classes; c++) sum += scores[first + c]
    for (let c = 0; c < classes; c++) scores[first + c] = sum > 0 ? scores[first + c] / sum : otherwise[c]
  }
  return scores
}

/** The probabilities of new rows, `[rows, classes]`. */
export function probabilitiesOf(model: LabelledGraph, kernel: GraphKernel, data: Dataset): Float64Array {
  const prior = model.prior.values as F64
  const sums = new Float64Array(data.rows * prior.length)
  if (kernel.kernel === 'knn') addNeighbours(model, kernel.neighbours, data, sums)
  else addAll(model, kernel.gamma, data, sums)
  return normaliseRows(sums, prior)
}

function addNeighbours({ rows, distributions }: LabelledGraph, k: number, data: Dataset, sums: F64): void {
  const [references, width] = rows.shape
  const classes = distributions.shape[1]
  const known = { features: rows.values as F32 | F64, scale: 1 }
  for (const { first, values } of blocksOf(data)) {
    const questions = values.length / width
    const memory = workbench((allocate) => layOutSearch({ questions, width, k }, allocate))
    const asked = { features: values as F64, scale: 1 }
    const { places } = search(known, { references, start: 0, end: questions, asked, k, power: 2 }, memory)
    for (let edge = 0; edge < places.length; edge++) {
      const at = (first + Math.floor(edge / k)) * classes
      if (places[edge] >= 0) for (let c = 0; c < classes; c++) sums[at + c] += distributions.values[places[edge] * classes + c]
    }
  }
}

/** The number of rows whose weights are computed at a time. */
const blockRows = 64

function addAll(model: LabelledGraph, gamma: number, data: Dataset, sums: F64): void {
  const [width, classes] = [model.rows.shape[1], model.distributions.shape[1]]
  const session = sessionOf((onnx) => {
    onnx.input('x', ['batch', width], 'float64')
    return lowerAll(model, gamma, onnx, 'x')
  })
  try {
    for (const { first, values } of blocksOf(data))
      for (let row = 0; row * width < values.length; row += blockRows) {
        const x = values.subarray(row * width, (row + blockRows) * width) as F64
        const y = sums.subarray((first + row) * classes, (first + row + x.length / width) * classes)
        session.bind(new Map([['x', matrix(x, width)]]), new Map([['y', matrix(y, classes)]]))()
      }
  } finally {
    session.close()
  }
}

/** The weighted mean of all distributions. The softmax scales the weights, so that they do not all underflow for a far row. */
function lowerAll({ rows, distributions }: LabelledGraph, gamma: number, onnx: OnnxBuilder, x: string): string {
  const weights = onnx.emit('Softmax', [lowerExponents(onnx, x, rows.values, rows.shape[1], gamma)], { axis: 1 })
  return onnx.emit('MatMul', [weights, onnx.stored(distributions.values as F64, distributions.shape)])
}

/** Adds {@link probabilitiesOf} to an ONNX graph. */
export function lowerGraph(model: LabelledGraph, { kernel, neighbours: k, gamma }: GraphKernel, graph: Graph): Lowered {
  const { onnx, x, dtype } = graph
  const { rows, distributions, prior } = model
  const doubles = new Doubles(onnx)
  const { node } = doubles
  const ofNeighbours = (): string => {
    const { neighbours } = lowerNearest({ rows: rows.values as F32 | F64, k, isCosine: false }, rows.shape[0], graph)
    return doubles.sum(node('Gather', [onnx.stored(distributions.values as F64, distributions.shape), neighbours]), 1)
  }
  const sums = kernel === 'knn' ? ofNeighbours() : lowerAll(model, gamma, onnx, doubles.cast(x))
  const total = doubles.sum(sums, 1, 1)
  const isReached = node('Greater', [total, 0])
  const shares = node('Where', [isReached, node('Div', [sums, total]), onnx.stored(prior.values as F64, [1, prior.values.length])])
  return { probabilities: doubles.cast(shares, dtype) }
}
