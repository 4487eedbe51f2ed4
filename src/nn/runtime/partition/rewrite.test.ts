import { describe, expect, test } from 'vitest'
import { bindBatch } from '../../graph/bind.ts'
import { checkGraph, elementCount, type Graph } from '../../graph/graph.ts'
import * as nn from '../../index.ts'
import { u } from '../../../base/rng.ts'
import { evaluate } from '../reference.ts'
import { rewrite } from './rewrite.ts'
import { trainingGraph } from '../../training-graph.ts'

function graphOf(shape: readonly number[], layers: (image: nn.Tensor) => nn.Tensor): Graph {
  const model = nn.model('net', { image: shape }, ({ image }) => nn.dense(nn.flatten(layers(image)), 2, { name: 'out' }))
  return bindBatch(trainingGraph(model, 'mean-squared-error'), 2)
}

/** Rewrites a graph, checks that its values stay the same, and returns the shapes of the nodes with one operator. */
function shapesAfterRewriting(graph: Graph, op: string, lanes = 16): unknown[] {
  const rewritten = rewrite(graph, lanes)
  checkGraph(rewritten)
  const values = (i: number, length: number) => Float64Array.from({ length }, (_, j) => u(6, 1, i, j) - 0.4)
  const feeds = Object.fromEntries(graph.inputs.map(({ name, shape }, i) => [name, values(i, elementCount(shape.map(Number)))]))
  expect(evaluate(rewritten, feeds)).toEqual(evaluate(graph, feeds))
  return rewritten.nodes.filter((node) => node.op === op).map(({ shape }) => shape)
}

describe('rewrite', () => {
  test('applies the gradient of a ReLU to the pooled image, even if windows overlap', () => {
    const graph = graphOf([1, 7, 7], (image) => nn.maxPool(nn.relu(nn.conv2d(image, 3, 3, { padding: 1 })), 3, { stride: 2 }))
    expect(shapesAfterRewriting(graph, 'reluGradient')).toEqual([[2, 3, 3, 3]])
  })

  test('leaves a ReLU alone if more than the pooling reads it', () => {
    const graph = graphOf([1, 4, 4], (image) => {
      const active = nn.relu(nn.conv2d(image, 3, 3, { padding: 1 }))
      return nn.add(nn.maxPool(active, 2), nn.avgPool(active, 2))
    })
    expect(shapesAfterRewriting(graph, 'reluGradient')).toEqual([[2, 3, 4, 4]])
  })

  test.each([
    [7, 1, [3, 3, 1]],
    [5, 2, [3, 2]],
    [3, 1, [3]],
  ])('a depthwise filter of width %i with stride %i has strips of %j', (size, stride, widths) => {
    const graph = graphOf([2, 7, 8], (image) => nn.conv2d(image, 2, size, { groups: 2, stride, padding: 2 }))
    expect(shapesAfterRewriting(graph, 'convFilterGradient')).toEqual(widths.map((width) => [2, 1, size, width]))
  })

  test.each([
    [3, 16, 3],
    [5, 16, 16],
    [5, 8, 8],
    [9, 8, 9],
  ])('a volume with %i channels and vectors of %i has a filter gradient with %i', (channels, lanes, padded) => {
    const graph = graphOf([channels, 3, 3, 3], (image) => nn.conv3d(image, 2, 2))
    expect(shapesAfterRewriting(graph, 'convFilterGradient', lanes)).toEqual([[2, padded, 2, 2, 2]])
  })
})
