/**
 * Condenses the columns of each node into a short row of length 1.
 * @see Gasteiger et al., Predict then propagate, ICLR 2019
 */
import { ofUnsorted } from '../../base/quantile.ts'
import type { Rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { multiplyRows } from '../metrics/multiply-rows.ts'
import type { Graph } from './graph.ts'
import { addScaled, type NodeValues, rowOf, zerosFor } from './node-values.ts'

/** In each round, a node keeps this share of its own columns. */
const smoothing = { rounds: 10, ownShare: 0.1 } as const
const mostDirections = 96
const powerIterations = 2

/** Gives two forms: one in which each node is mixed with its surroundings, and one for graphs whose neighbours are not alike. */
export function condensedColumns(graph: Graph, own: NodeValues, random: Rng): NodeValues[] {
  const weighted = withLengthOne(weightedByRarity(own))
  return [withLengthOne(smoothed(graph, weighted)), weighted].map((form) => {
    const rows = withLengthOne(centred(form))
    return rows.width > mostDirections ? withLengthOne(alongMainDirections(rows, random)) : rows
  })
}

/** The products of all rows with each row of `others`. */
export function productsOf({ width, values }: NodeValues, others: NodeValues): NodeValues {
  const rows = values.length / width
  const count = others.values.length / width
  const features = { dtype: 'float32', shape: [rows, width], values } as const
  return {
    width: count,
    values: new Float32Array(multiplyRows({ features, rows, normalize: { scale: 1, shift: 0 } }, others.values, new Float64Array(count))),
  }
}

export function transposed({ width, values }: NodeValues): NodeValues {
  const rows = values.length / width
  const result = zerosFor(width, rows)
  for (let row = 0; row < rows; row++) for (let at = 0; at < width; at++) result.values[at * rows + row] = values[row * width + at]
  return result
}

function mapColumns(rows: NodeValues, change: (column: Float32Array) => Float32Array): NodeValues {
  const columns = transposed(rows)
  for (const at of upTo(rows.width)) rowOf(columns, at).set(change(rowOf(columns, at)))
  return transposed(columns)
}

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let at = 0; at < a.length; at++) sum += a[at] * b[at]
  return sum
}

/** For counts of words, this is TF-IDF. Columns of measurements all get the same spread. */
function weightedByRarity(rows: NodeValues): NodeValues {
  return mapColumns(rows, (column) => {
    const usual = ofUnsorted(column.slice(), 0.5)
    const differences = column.map((value) => value - usual)
    const unusual = differences.filter((difference) => difference !== 0)
    const weight = Math.log1p(column.length / (1 + unusual.length)) / (Math.sqrt(dot(unusual, unusual) / unusual.length) || 1)
    return differences.map((difference) => weight * difference)
  })
}

function centred(rows: NodeValues): NodeValues {
  return mapColumns(rows, (column) => {
    const mean = column.reduce((sum, value) => sum + value, 0) / column.length
    return column.map((value) => value - mean)
  })
}

function scaleToOne(row: Float32Array): void {
  const length = Math.sqrt(dot(row, row)) || 1
  for (let at = 0; at < row.length; at++) row[at] /= length
}

/** Works in place. */
function withLengthOne(rows: NodeValues): NodeValues {
  for (let row = 0; row < rows.values.length / rows.width; row++) scaleToOne(rowOf(rows, row))
  return rows
}

/** Each node is its own neighbour, too. A neighbour with many edges counts less. */
function smoothed(graph: Graph, own: NodeValues): NodeValues {
  const weights = Float32Array.from({ length: graph.numNodes }, (_, node) => Math.sqrt((1 - smoothing.ownShare) / (1 + graph.degree(node))))
  let rows = own
  for (let round = 0; round < smoothing.rounds; round++) {
    const next = zerosFor(graph.numNodes, own.width)
    for (const [node, weight] of weights.entries()) {
      const into = rowOf(next, node)
      addScaled(into, rowOf(own, node), smoothing.ownShare)
      addScaled(into, rowOf(rows, node), weight * weight)
      for (const other of graph.neighbours(node)) addScaled(into, rowOf(rows, other), weight * weights[other])
    }
    rows = next
  }
  return rows
}

/** @see Halko et al., Finding structure with randomness, SIAM Review 2011 */
function alongMainDirections(rows: NodeValues, random: Rng): NodeValues {
  const columns = transposed(rows)
  let directions: NodeValues = { width: rows.width, values: new Float32Array(mostDirections * rows.width).map(() => random.normal()) }
  for (let round = 0; round < powerIterations; round++) {
    directions = transposed(productsOf(columns, transposed(productsOf(rows, directions))))
    for (const at of upTo(mostDirections)) {
      const direction = rowOf(directions, at)
      for (const earlier of upTo(at).map((other) => rowOf(directions, other))) addScaled(direction, earlier, -dot(direction, earlier))
      scaleToOne(direction)
    }
  }
  return productsOf(rows, directions)
}
