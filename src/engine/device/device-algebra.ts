/** The instructions of `program/instructions/algebra.ts` as graphs, so that their arrays stay on the device. */
import type { F32 } from '../../base/memory/dtype.ts'
import { GraphBuilder, type Value } from '../../nn/graph/builder.ts'
import { compile } from '../../nn/runtime/compile.ts'
import { nextPrefix } from '../../nn/runtime/device/hlo/signature.ts'
import type { Bound } from '../../nn/runtime/executable.ts'
import type { ClipLimits } from '../parameters/clip-gradient.ts'
import type { ParameterRange } from '../parameters/layout.ts'
import type { WorkerDevice } from './worker-device.ts'

type Part = Pick<ParameterRange, 'offset' | 'length'>

const viewOf = (flat: F32, { offset, length }: Part): F32 => flat.subarray(offset, offset + length)

/** A graph, and the views to which it will be bound. */
class GraphOnViews {
  readonly builder = new GraphBuilder()
  readonly views: Record<string, F32> = {}

  read(name: string, view: F32): Value {
    this.views[name] = view
    return this.builder.input(name, [view.length], 'float32')
  }

  /** If the graph reads the same name, the result takes over its memory. */
  write(name: string, view: F32, value: Value): void {
    this.views[nextPrefix + name] = view
    this.builder.output(nextPrefix + name, value)
  }

  apply(op: 'add' | 'mul' | 'div', a: Value, b: Value): Value {
    return this.builder.add(op, [a, b], {})
  }
}

export class DeviceAlgebra {
  /** The squared norm of the gradient. The ranks of a sharded model sum it between {@link measure} and {@link shrink}. */
  readonly squares = new Float32Array(1)
  readonly #device: WorkerDevice
  readonly #bound = new Map<string, Bound>()
  readonly #factors = new Map<number, F32>()

  constructor(device: WorkerDevice) {
    this.#device = device
    device.mirror.keep(this.squares)
  }

  /** target = Σ factor·source, in each of the parts. */
  combine(target: F32, sources: readonly F32[], factors: readonly number[], parts: readonly Part[]): Promise<void> {
    const numbers = this.#factors.getOrInsert(factors.length, new Float32Array(factors.length))
    numbers.set(factors)
    const starts = [target, ...sources].map(({ byteOffset }) => byteOffset)
    return this.#run(`combine ${starts.join()} ${parts.length}`, parts, (graph) => {
      const all = graph.read('factors', numbers)
      const each = factors.map((_, start) => graph.builder.add('slice', [all], { dim: 0, start, end: start + 1 }))
      for (const [at, part] of parts.entries()) {
        const nameOf = ({ byteOffset }: F32): string => `array ${starts.indexOf(byteOffset)}:${at}`
        const values = new Map<string, Value>()
        const terms = sources.map((source, n) => {
          const value = values.getOrInsertComputed(nameOf(source), (name) => graph.read(name, viewOf(source, part)))
          return graph.apply('mul', value, each[n]!)
        })
        const sum = terms.reduce((a, b) => graph.apply('add', a, b))
        graph.write(nameOf(target), viewOf(target, part), sum)
      }
    })
  }

  /** Limits each element, and computes {@link squares}. @param counted - The ranges that this rank contributes to the norm */
  measure(gradient: F32, ranges: readonly ParameterRange[], counted: readonly ParameterRange[], limits: ClipLimits): Promise<void> {
    const { gradClipValue: max } = limits
    return this.#run('measure', [{ offset: 0, length: 1 }], (graph) => {
      const { builder } = graph
      let sum = builder.add('fill', [], { value: 0, shape: [1] })
      for (const range of ranges) {
        const view = viewOf(gradient, range)
        const given = graph.read(`part:${range.name}`, view)
        const value = max === undefined ? given : builder.add('clip', [given], { min: -max, max })
        if (max !== undefined) graph.write(`part:${range.name}`, view, value)
        if (counted.some(({ name }) => name === range.name))
          sum = graph.apply('add', sum, builder.add('reduceSum', [graph.apply('mul', value, value)], { dims: [0] }))
      }
      graph.write('sum:squares', this.squares, sum)
    })
  }

  /** Scales the gradient so that the norm in {@link squares} is at most `most`. */
  shrink(gradient: F32, ranges: readonly ParameterRange[], most: number): Promise<void> {
    return this.#run('shrink', ranges, (graph) => {
      const { builder } = graph
      const norm = builder.add('sqrt', [graph.read('sum:squares', this.squares)], {})
      const limit = builder.add('fill', [], { value: most, shape: [1] })
      const factor = graph.apply('div', limit, builder.add('clip', [norm], { min: most, max: 2 ** 127 }))
      for (const range of ranges) {
        const view = viewOf(gradient, range)
        graph.write(`part:${range.name}`, view, graph.apply('mul', graph.read(`part:${range.name}`, view), factor))
      }
    })
  }

  async #run(key: string, parts: readonly Part[], build: (graph: GraphOnViews) => void): Promise<void> {
    if (parts.length === 0) return
    if (!this.#bound.has(key)) {
      const graph = new GraphOnViews()
      build(graph)
      const executable = await compile(graph.builder.build(), { ...this.#device.compiling(), plan: { driver: 'xla' }, batchSize: 1 })
      this.#bound.set(key, executable.bind(graph.views))
    }
    await this.#bound.get(key)!.run()
  }
}
