/** Runs a graph on the CPU, and compares the outputs of a device with the result. */
import { BackendError } from '../../../../base/errors.ts'
import { arrayConstructor, type NumericArray } from '../../../../base/memory/dtype.ts'
import { availableCores } from '../../../../base/memory/machine.ts'
import { faultText } from '../../../../base/text/fault-text.ts'
import type { Graph } from '../../../graph/graph.ts'
import { flopsPerSample } from '../../../summary.ts'
import type { Buffers, Executable, TensorInfo } from '../../executable.ts'
import type { DeviceOptions } from '../device-program.ts'
import { drawMask, maskInputs } from '../hlo/dropout.ts'

export interface CheckOptions extends DeviceOptions {
  readonly compileForCpu: (graph: Graph, batchSize: number, threads: number) => Promise<Executable>
}

/** A graph with more operations uses all cores, and is not timed. */
const flopsOfOneCore = 5e10

export const emptyArrays = (tensors: readonly TensorInfo[]): Buffers =>
  Object.fromEntries(tensors.map(({ name, dtype, length }) => [name, new (arrayConstructor(dtype))(length)]))

/** @param inputs - Only the first rows of each are read @param isTimed - Runs twice, because the first run also prepares memory */
export async function onCpu({ inputs: given, nodes, outputs: results }: Graph, inputs: Buffers, options: CheckOptions, isTimed = false) {
  const { batchSize, masks = {}, compileForCpu } = options
  // The values between subgraphs are plain on a device, so the graph loses its layouts.
  const graph = { inputs: given, nodes, outputs: results }
  const isSmall = flopsPerSample(graph) * batchSize <= flopsOfOneCore
  await using executable = await compileForCpu(graph, batchSize, isSmall ? 1 : availableCores())
  const read = executable.inputs.map(({ name, length }) => [
    name,
    Object.hasOwn(masks, name)
      ? drawMask(masks[name], length, inputs[maskInputs.rows].subarray(0, batchSize), inputs[maskInputs.key])
      : inputs[name].subarray(0, length),
  ])
  const outputs = emptyArrays(executable.outputs)
  const bound = executable.bind({ ...Object.fromEntries(read), ...outputs })
  await bound.run()
  if (!isTimed || !isSmall) return { outputs }
  const from = performance.now()
  await bound.run()
  return { outputs, seconds: (performance.now() - from) / 1000 }
}

/** The Euclidean distance, over the elements in which `expected` is finite. @param from - Default: zeros */
export function distance(expected: NumericArray, from?: NumericArray): number {
  let squares = 0
  for (let at = 0; at < expected.length; at++) if (Number.isFinite(expected[at])) squares += (expected[at] - (from ? from[at] : 0)) ** 2
  return Math.sqrt(squares)
}

/** @throws {BackendError} BACKEND with the first name whose error is above its limit */
export function requireClose(names: readonly string[], errors: readonly number[], limitOf: (at: number) => number, device: string): void {
  const wrong = errors.findIndex((error, at) => !(error <= limitOf(at)))
  if (wrong < 0) return
  const [name, error] = [names[wrong], errors[wrong]]
  const what = `gpu: the ${device} computes ${name} differently from the CPU`
  const expected = `a relative difference of at most ${limitOf(wrong).toPrecision(2)}`
  const fix = 'try --precision float32 or the device cpu, and report this with the output of tutti doctor'
  throw new BackendError(faultText(what, expected, error.toPrecision(2), fix), { name, error })
}
