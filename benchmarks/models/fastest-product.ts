/** The machine's fastest matrix product, and the arithmetic of a step, which the benchmark compares with it. */
import { timePerIteration } from '../../src/experiments/bench/bench.ts'
import { GraphBuilder } from '../../src/nn/graph/builder.ts'
import { type Graph, parameterPrefix, valueTypes } from '../../src/nn/graph/graph.ts'
import { ruleOf } from '../../src/nn/graph/ops/table.ts'
import { fuseAttention } from '../../src/nn/graph/transforms/fuse-attention.ts'
import { compile } from '../../src/nn/runtime/compile.ts'

/** A 1024 × 1024 product in float32. */
export interface FastestProduct extends AsyncDisposable {
  /** Measures its floating-point operations per second now, as the best of three runs. */
  rate(): Promise<number>
}

const n = 1024

/** Compiles the product with the fastest of all backends and kernels. */
export async function fastestProduct(intraOpThreads: number): Promise<FastestProduct> {
  const builder = new GraphBuilder()
  const [a, b] = [builder.input('a', [n, n], 'float32'), builder.input('b', [n, n], 'float32')]
  builder.output('c', builder.add('matmul', [a, b], { transposeA: false, transposeB: false }))
  const executable = await compile(builder.build(), { batchSize: 1, driver: 'measured', intraOpThreads })
  const bound = executable.bind(Object.fromEntries(['a', 'b', 'c'].map((name) => [name, new Float32Array(n * n).fill(0.5)])))
  return {
    async rate() {
      let least = Number.POSITIVE_INFINITY
      for (let i = 0; i < 3; i++) least = Math.min(least, await timePerIteration(1, () => bound.run()))
      return (2 * n ** 3) / least
    },
    [Symbol.asyncDispose]: () => executable.close(),
  }
}

/** The floating-point operations of a step, per sample. Each product has two gradients, or one if it reads the data. */
export function stepFlops(graph: Graph): number {
  const forward = fuseAttention(graph)
  const types = valueTypes(forward)
  const learned = new Set(forward.inputs.map(({ name }) => name).filter((name) => name.startsWith(parameterPrefix)))
  let sum = 0
  for (const node of forward.nodes) {
    if (node.inputs.some((id) => learned.has(id))) learned.add(node.id)
    const inputs = node.inputs.map((id) => types.get(id)!)
    const flops = ruleOf(node.op).flopsPerSample?.(inputs, node, node.attrs as never) ?? 0
    // Long causal attention skips the hidden half of its scores.
    const computed = node.op === 'attention' && node.attrs.causal ? flops / 2 : flops
    sum += computed * (learned.has(node.inputs[0] ?? '') ? 3 : 2)
  }
  return sum
}
