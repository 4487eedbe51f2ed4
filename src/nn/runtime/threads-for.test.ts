import { expect, test } from 'vitest'
import { bindBatch } from '../graph/bind.ts'
import { valueTypes } from '../graph/graph.ts'
import * as nn from '../index.ts'
import { threadsForNode, threadsForSession } from './threads-for.ts'
import { inferenceGraph } from '../training-graph.ts'

const forward = (model: nn.Model, batchSize: number) => bindBatch(inferenceGraph(model), batchSize)

test('a session gets several threads only if one of its operators is large', () => {
  expect(threadsForSession(forward(nn.mlp([4, 64, 2]), 32), 4)).toBe(1)
  expect(threadsForSession(forward(nn.mlp([784, 512, 2]), 128), 4)).toBe(4)
})

test('a lookup in a large table is a small operator', () => {
  expect(threadsForSession(forward(nn.matrixFactorisation({ users: 10 ** 6, items: 10 ** 6 }), 64), 4)).toBe(1)
})

test('each primitive gets threads according to its own size', () => {
  const graph = forward(nn.mlp([784, 512, 2]), 64)
  const products = graph.nodes.filter(({ op }) => op === 'matmul')
  expect(products.map((node) => threadsForNode(node, valueTypes(graph), 4))).toEqual([4, 1])
})
