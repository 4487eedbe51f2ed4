/**
 * Runs a graph of a text model only as far as the longest text of each batch. The caller sees the graph for all tokens. The graph for each
 * rounded length is compiled when a batch first needs it.
 */
import { upTo } from '../base/up-to.ts'
import { roundedLength, textLength } from '../data/text-length.ts'
import type { Graph } from './graph/graph.ts'
import { arrayConstructor, type NumericArray } from '../base/memory/dtype.ts'
import { compile, type CompileOptions } from './runtime/compile.ts'
import type { Bound, Buffers, Executable, TensorInfo } from './runtime/executable.ts'
import type { Model } from './model.ts'
import { canShorten, shorten, stepsOf } from './shorten.ts'

/**
 * Like `compile`, for a graph that is derived from a model.
 * @param graphOf - Derives the graph, such as `inferenceGraph`. If an output has a value for each token, it gets those of the shorter rows,
 *   followed by zeros
 * @param padding - The token that the model ignores. Undefined if it reads no texts
 */
export async function compileByLength(
  model: Model,
  graphOf: (model: Model) => Graph,
  padding: number | undefined,
  options: CompileOptions,
): Promise<Executable> {
  if (padding === undefined || !canShorten(model)) return compile(graphOf(model), options)
  // All lengths use the same memory. The longest comes first, so that this memory never has to grow.
  const whole = await compile(graphOf(model), { ...options, arena: 'shared' })
  const [steps, [input = '']] = [stepsOf(model), Object.keys(model.inputs)]
  const alike = { ...options, arena: 'shared', ...(whole.plan && { plan: whole.plan }) } as const
  const compiled = new Map([[steps, whole]])

  const bind = (buffers: Buffers): Bound => {
    const runs = new Map([[steps, whole.bind(buffers)]])
    const cuts = new Map<string, NumericArray>()
    const tokens = buffers[input]!
    return {
      async run() {
        let longest = 0
        for (let row = 0; row < options.batchSize; row++) longest = Math.max(longest, textLength(tokens, row, steps, padding))
        const length = Math.min(steps, options.device ? roundedForDevice(longest, steps) : roundedLength(longest))
        if (!compiled.has(length)) compiled.set(length, await compile(graphOf(shorten(model, length)), alike))
        if (!runs.has(length)) runs.set(length, bindShorter(compiled.get(length)!, buffers, options.batchSize, cuts))
        await runs.get(length)!.run()
      },
    }
  }
  const close = async (): Promise<void> => {
    for (const executable of compiled.values()) await executable.close()
  }
  return { ...whole, bind, close, [Symbol.asyncDispose]: close }
}

/** Compiling for a device takes long, so it has only four lengths: the whole one, a half, a quarter and an eighth. */
function roundedForDevice(length: number, steps: number): number {
  return [8, 4, 2].map((parts) => roundedLength(steps / parts)).find((each) => each >= length) ?? steps
}

/**
 * Binds the graph of a shorter length to the arrays of the longest.
 * @param cuts - For each input with a value for every token: the start of each row, without gaps. All lengths share them
 */
function bindShorter(executable: Executable, buffers: Buffers, rows: number, cuts: Map<string, NumericArray>): Bound {
  const isShorter = ({ name, length }: TensorInfo): boolean => length < buffers[name]!.length
  const inputs = executable.inputs.filter(isShorter).map(({ name, dtype, length }) => {
    const cut = cuts.getOrInsertComputed(name, () => new (arrayConstructor(dtype))(buffers[name]!.length))
    return [name, cut.subarray(0, length)] as const
  })
  const outputs = executable.outputs.filter(isShorter).map(({ name, length }) => [name, buffers[name]!.subarray(0, length)] as const)
  const bound = executable.bind({ ...buffers, ...Object.fromEntries([...inputs, ...outputs]) })
  const copies = inputs.flatMap(([name, cut]) => {
    const [from, to] = [buffers[name]!.length / rows, cut.length / rows]
    return upTo(rows).map((row) => ({ cut, at: row * to, start: buffers[name]!.subarray(row * from, row * from + to) }))
  })
  return {
    run() {
      for (const { cut, at, start } of copies) cut.set(start, at)
      for (const [name, { length }] of outputs) buffers[name]!.fill(0, length)
      return bound.run()
    },
  }
}
