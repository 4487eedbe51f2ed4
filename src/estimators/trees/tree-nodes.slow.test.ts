import { expect, it } from 'vitest'
import type { Tree } from '../../systems/trees/parts/tree.ts'
import { OnnxBuilder } from '../../base/files/onnx.ts'
import { treesBytes } from './onnx-size.ts'
import { treeNodes } from './tree-nodes.ts'

/** A tree whose inner nodes form a chain, each with a leaf as its left child. */
function chain(inner: number, outputs: number): Tree {
  const children = Int32Array.from({ length: 2 * inner }, (_, at) => (at % 2 === 0 ? ~(at / 2) : (at + 1) / 2))
  children[2 * inner - 1] = ~inner
  const feature = Int32Array.from({ length: inner }, (_, node) => (node % 3 === 0 ? ~(node % 200) : node % 200))
  return { feature, threshold: new Float32Array(inner), children, leaves: new Float32Array((inner + 1) * outputs), outputs }
}

const graph = () => ({ onnx: new OnnxBuilder(), x: 'x', dtype: 'float32', width: 200, classes: 0 }) as const

it('treesBytes predicts the size of the ONNX file', () => {
  const trees = [chain(20_000, 2), chain(300, 2), chain(0, 2)]
  const { onnx, ...rest } = graph()
  treeNodes(trees, { onnx, ...rest }, { outputs: 2 })
  const names = 1000
  const size = onnx.finish('trees').length
  expect(size - treesBytes(trees, 4)).toBeGreaterThan(0)
  expect(size - treesBytes(trees, 4)).toBeLessThan(names)
})

it('treeNodes rejects trees that are too large for an ONNX file', () => {
  const tree = chain(2 ** 12, 1024)
  const trees = Array.from({ length: 80 }, () => tree)
  expect(() => treeNodes(trees, graph(), { outputs: 1024 })).toThrow(
    /^save: 80 trees with 655440 nodes do not fit in an ONNX file — expected at most 2\.00 GiB, got \d\.\d\d GiB \(set maxDepth, a larger minSamplesLeaf or fewer trees, or save the model as \.safetensors\)$/,
  )
})
