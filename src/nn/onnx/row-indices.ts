/**
 * Indices that count the rows of a batch, as in `mask[arange(batch), columns]`. They are not constants, because the batch size is unknown.
 * So they are folded for two batch sizes. If every row then selects the same elements of its own, the selection becomes slices.
 */
import type { Value } from '../graph/builder.ts'
import { bindShape, elementCount, isBatchDim, perSample, sameShape, type Shape, timesBatch } from '../graph/graph.ts'
import { broadcastShapes } from '../graph/ops/broadcast.ts'
import { Attributes } from './attributes.ts'
import { folds, shapeSlice } from './fold.ts'
import { gatherings, type Gathering } from './gatherings.ts'
import type { Network } from './network.ts'
import { computed, isFoldable, type Static } from './operand.ts'
import { assignInRows } from './operators/assignments.ts'
import { atCoordinates } from './operators/indexing.ts'
import { picked } from './operators/pieces.ts'
import type { FileNode } from './proto.ts'
import { Step } from './step.ts'

/** A tensor that is known as soon as the batch size is. */
type ForBatch = (batchSize: number) => Static

const probes = [2, 3] as const

/** The values of an import that depend on nothing but the batch size. */
export class RowIndices {
  readonly #network: Network
  readonly #known = new Map<string, ForBatch>()
  /** For coordinates whose first column counts the rows: the other columns. */
  readonly #inRows = new Map<string, Value>()

  constructor(network: Network) {
    this.#network = network
  }

  /** Reads a node that computes or uses such values. @returns false if the node needs its usual reader */
  read(node: FileNode): boolean {
    const { op, domain, inputs, outputs } = node
    if (domain !== '') return false
    const network = this.#network
    const given = inputs.map((name) => this.#forBatch(name))
    const output = outputs[0] ?? ''
    const positions = this.#inRows.get(inputs[1] ?? '')
    if (positions) {
      const step = new Step(network, { ...node, inputs: inputs.toSpliced(1, 1) })
      network.set(output, computed(op === 'GatherND' ? atCoordinates(step, positions, 1) : assignInRows(step, positions)))
      return true
    }
    if (Object.hasOwn(gatherings, op) && given[0] === undefined && given[1] !== undefined) return this.#gather(node, given[1])
    // Constants that are repeated for every row stay in the graph, because the masks that follow from them are large.
    if (op === 'GatherND' && this.has(inputs[1] ?? '') && this.#gather(node, given[1]!)) return true
    if (op === 'ScatterND' && this.has(inputs[1] ?? '')) return this.#assignAll(node, given[1]!)
    if (this.has(inputs[0] ?? '') && given.includes(undefined)) return this.#besideComputed(node, given[0]!)
    if (!Object.hasOwn(folds, op) || outputs.length > 1 || given.some((each, i) => each === undefined && inputs[i] !== '')) return false
    const hasBatch = (name: string): boolean => {
      const operand = network.get(name)
      return operand?.kind === 'static' && Array.from(operand.data).some(isBatchDim)
    }
    // These have no value in the graph, so this class must read all nodes that use them.
    const isOnlyHere = inputs.some((name) => this.#known.has(name) && !network.get(name)) || (op === 'Range' && inputs.some(hasBatch))
    // A constant that is repeated for every row is a value of the graph as well.
    const isRepeated = op === 'Expand' ? hasBatch(inputs[1] ?? '') : op !== 'Shape' && inputs.some((name) => this.#known.has(name))
    if (!isOnlyHere && !isRepeated) return false
    const attributes = new Attributes(node)
    const results = new Map<number, Static>()
    const result: ForBatch = (rows) => {
      const operands = (): (Static | undefined)[] => given.map((each) => each?.(rows))
      return results.getOrInsertComputed(rows, () => folds[op]!(operands(), attributes, 1) as Static)
    }
    if (op === 'Shape') network.set(output, shapeSlice(shapeOf(given[0]!), attributes))
    else this.#known.set(output, result)
    return isOnlyHere
  }

  /** Whether a name has no value in the graph, because it counts the rows of a batch. */
  has(name: string): boolean {
    return this.#known.has(name) && this.#network.get(name) === undefined
  }

  /** Gives the inputs of a node their values in the graph. @throws {RangeError} if one differs from row to row */
  addToGraph(node: FileNode): void {
    for (const name of node.inputs.filter((each) => this.has(each))) {
      const tensor = this.#known.get(name)!
      const [row, shape] = [tensor(1), shapeOf(tensor)]
      const repeatsRow = ({ data }: Static): boolean => Array.from(data).every((element, i) => element === row.data[i % row.data.length])
      if (shape[0] !== 'batch' || shape.slice(1).some(isBatchDim) || !probes.map(tensor).every(repeatsRow))
        throw new RangeError('it computes with the numbers of the rows in a batch')
      const step = new Step(this.#network, { ...node, inputs: [] })
      const rows = step.broadcast(this.#network.materialise({ ...row, dtype: 'float32' }, step.layer), shape)
      this.#network.set(name, computed(row.dtype === 'int64' ? step.add('toInt', [rows], {}) : rows))
    }
  }

  #forBatch(name: string): ForBatch | undefined {
    const operand = this.#network.get(name)
    if (!isFoldable(operand)) return this.#known.get(name)
    return (rows) => ({ ...operand, data: Array.from(operand.data, (each) => (isBatchDim(each) ? perSample(each) * rows : each)) })
  }

  /** Reads `x[:] = y`, which is the outer part of every assignment to a slice. */
  #assignAll({ inputs: [data = '', , updates = ''], outputs, attributes }: FileNode, indices: ForBatch): boolean {
    const [x, y] = [this.#network.get(data), this.#network.get(updates)]
    const isAlike = x?.kind === 'computed' && y?.kind === 'computed' && sameShape(x.value.shape, y.value.shape)
    if (!isAlike || !countsRows(indices) || (attributes.get('reduction') ?? 'none') !== 'none') return false
    this.#network.set(outputs[0] ?? '', y)
    return true
  }

  /** Reads `x[arange(batch), positions]` with computed positions. The exporter finds the common shape of both with Max, and joins them. */
  #besideComputed(node: FileNode, numbers: ForBatch): boolean {
    const network = this.#network
    const [output = '', others] = [node.outputs[0], node.inputs.slice(1)]
    const user = network.onlyUser(output)
    if (user === undefined || others.some((name) => this.has(name))) return false
    const step = new Step(network, { ...node, inputs: others })
    if (node.op === 'Max' && user.op === 'Shape') {
      const shape = others.reduce((common, _, i) => broadcastShapes(common, step.shape(i), step.layer), shapeOf(numbers))
      network.set(output, computed(step.filled(0, shape)))
      return true
    }
    if (node.op !== 'Concat' || !/^(Gather|Scatter)ND$/.test(user.op) || user.attributes.get('batch_dims') || !countsRows(numbers))
      return false
    const columns = others.map((_, i) => step.floats(i))
    this.#inRows.set(output, step.add('concat', columns, { dim: step.shape(0).length - 1 }))
    return true
  }

  #gather(node: FileNode, indices: ForBatch): boolean {
    const network = this.#network
    const [data = '', at = ''] = node.inputs
    const source = network.get(data)
    if (source?.kind !== 'computed' || !isBatchDim(source.value.shape[0])) return false
    if (node.op === 'GatherElements' && network.get(at)?.kind === 'computed') return false
    const step = new Step(network, { ...node, inputs: [data] })
    const isFixed = !this.#known.has(at)
    const axis = step.attributes.int('axis', 0)
    if (isFixed && node.op === 'Gather' && (network.batchSize === undefined || axis !== 0 || indices(1).shape.length < 2)) return false
    const sizes = isFixed && network.batchSize !== undefined ? [network.batchSize] : probes
    const found = sizes.map((rows) =>
      ofOneRow(gatherings[node.op]!(bindShape(source.value.shape, rows), indices(rows), step.attributes), source.value, rows),
    )
    const [first] = found
    if (first === undefined || found.some((each) => JSON.stringify(each) !== JSON.stringify(first)))
      throw step.fault('mixes the rows of a batch', 'the same indices within every row', 'others')
    const rows = step.reshape(source.value, ['batch', elementCount(bindShape(source.value.shape, 1))])
    const result = step.reshape(picked(step, rows, 1, first.places), [timesBatch(first.shape[0]!), ...first.shape.slice(1)])
    if (network.masks.has(source.value.id)) network.masks.add(result.id)
    network.set(node.outputs[0] ?? '', computed(result))
    return true
  }
}

/** Whether a tensor is one column of coordinates, each of which is its own position in the first dimension. */
function countsRows(tensor: ForBatch): boolean {
  return probes
    .map(tensor)
    .every(({ shape, data }) => shape.at(-1) === 1 && Array.from(data).every((row, i) => row === Math.floor((i * shape[0]!) / data.length)))
}

/** The shape for any batch size. */
function shapeOf(tensor: ForBatch): Shape {
  const [small, large] = probes.map((rows) => tensor(rows).shape) as [readonly number[], readonly number[]]
  return small.map((extent, d) => {
    if (extent === large[d]) return extent
    if (extent * probes[1] !== large[d]! * probes[0]) throw new RangeError('its shape is not a multiple of the batch size')
    return timesBatch(extent / probes[0])
  })
}

/** The selection of the first row. Undefined unless all rows select the same elements of their own. */
function ofOneRow({ shape, places }: Gathering, source: Value, rows: number): Gathering | undefined {
  const [outer = 0, ...rest] = shape
  if (outer === 0 || outer % rows !== 0) return undefined
  const [width, count] = [elementCount(bindShape(source.shape, 1)), places.length / rows]
  const isAlike = places.every((place, i) => places[i % count]! < width && place === places[i % count]! + Math.floor(i / count) * width)
  return isAlike ? { shape: [outer / rows, ...rest], places: places.slice(0, count) } : undefined
}
