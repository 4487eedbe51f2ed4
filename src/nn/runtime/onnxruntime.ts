/**
 * Runs graphs on ONNX Runtime's CPU provider, with one session per executable. `bind` wraps the caller's arrays in tensors once, so a run
 * reads and writes them in place and allocates nothing.
 */
import type { F32 } from '../../base/memory/dtype.ts'
import type { Graph } from '../graph/graph.ts'
import { planLayouts, storedShape } from '../graph/layouts.ts'
import { bufferFor, interfaceOf } from './bind-buffers.ts'
import type { DriverOptions } from './compile.ts'
import type { Bound, Buffers, Executable, TensorInfo } from './executable.ts'
import { lowerGraph } from './lower.ts'
import { OrtSession, type OrtTensor } from './ort.ts'
import { threadsForSession } from './threads-for.ts'
import { takeTurn } from './turn.ts'

/** ONNX Runtime packs only the second operand of a product, but the transposed layout makes the weight the first. */
function withoutTransposes(graph: Graph): Graph {
  return { ...graph, layouts: Object.fromEntries(Object.entries(planLayouts(graph)).filter(([, layout]) => layout !== 'transposed')) }
}

/** Compiles a bound graph to a session. @throws {BackendError} BACKEND if ONNX Runtime rejects it */
export async function compileOnnxRuntime(graph: Graph, options: DriverOptions): Promise<Executable> {
  const { inputs, outputs } = interfaceOf(graph)
  const intraOpThreads = threadsForSession(graph, options.intraOpThreads)
  const { weights } = options
  const lowered = lowerGraph(weights ? withoutTransposes(graph) : graph, { target: 'native', initializers: weights ?? {} })
  // Weights inside the encoded model would be copied several times.
  const packed = inputs.filter(({ name }) => Object.hasOwn(weights ?? {}, name))
  const external = new Map(packed.map(({ name, shape, dtype }) => [name, { shape, type: dtype, data: weights![name] as F32 }]))
  for (const name of external.keys()) lowered.leaveOut(name)
  const session = OrtSession.create(lowered.finish('graph'), { ...options, intraOpThreads, external })
  const close = async (): Promise<void> => session.close()
  const bind = (buffers: Buffers): Bound => {
    const tensors = (infos: readonly TensorInfo[]): Map<string, OrtTensor> =>
      new Map(
        infos.map((info) => {
          const shape = storedShape(info.shape, graph.layouts?.[info.name])
          return [info.name, { shape, type: info.dtype, data: bufferFor(info, buffers) }]
        }),
      )
    const call = session.bind(tensors(inputs.filter(({ name }) => !external.has(name))), tensors(outputs))
    return {
      async run() {
        call()
        await takeTurn()
      },
    }
  }
  return { inputs, outputs, plan: { driver: 'onnxruntime' }, bind, close, [Symbol.asyncDispose]: close }
}
