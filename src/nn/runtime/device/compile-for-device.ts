/** A graph on a device. Its first run compiles it and compares it with the CPU, unless the cache has the results of both. */
import { BackendError } from '../../../base/errors.ts'
import { bindBatch } from '../../graph/bind.ts'
import { edgePrefix, gradientPrefix, type Graph } from '../../graph/graph.ts'
import { interfaceOf } from '../bind-buffers.ts'
import type { Bound, Buffers, Executable, TensorInfo } from '../executable.ts'
import { takeTurn } from '../turn.ts'
import { checkOnCpu } from './check/check-on-cpu.ts'
import type { CheckOptions } from './check/on-cpu.ts'
import { notedOnce } from './compile-once.ts'
import { type BoundProgram, DeviceProgram } from './device-program.ts'
import { activationsExceed } from './hlo/recompute.ts'

export interface DeviceCompileOptions extends Omit<CheckOptions, 'update'> {
  /** Derives the update from the outputs of the graph, which depend on the length of texts. */
  readonly updateOf?: ((outputs: readonly TensorInfo[]) => Graph) | undefined
}

export function compileForDevice(graph: Graph, given: DeviceCompileOptions): Executable {
  const { mirror, precision, batchSize, masks = {} } = given
  const { inputs, outputs } = interfaceOf(bindBatch(graph, batchSize))
  const readsEdges = inputs.some(({ name }) => name.startsWith(edgePrefix))
  const isReported = outputs.some(({ name }) => name.startsWith(gradientPrefix) || name === 'output')
  const updating = { ...given, update: given.updateOf?.(outputs) }
  const options = { ...updating, recompute: given.recompute ?? mustRecompute(graph, updating) }
  let program: DeviceProgram | undefined
  let isChecked = false
  let isOpen = true

  async function prepare(buffers: Buffers): Promise<DeviceProgram> {
    using _ = mirror.log.preparing()
    program ??= DeviceProgram.of(graph, options)
    if (isChecked || mirror.madeUp === 'all' || (mirror.madeUp === 'edges' && readsEdges)) return program
    const check = () => checkOnCpu(graph, program!, buffers, options)
    const checked = await notedOnce(program.compiled, check, ({ isConclusive }) => isConclusive)
    if (isReported) mirror.log.addCheck(checked)
    isChecked = true
    return program
  }

  function bind(buffers: Buffers): Bound {
    let bound: BoundProgram | undefined
    return {
      async run() {
        if (!isOpen) throw new BackendError('gpu: the executable is closed')
        const prepared = isChecked ? program! : await prepare(buffers)
        bound ??= prepared.bind(buffers)
        bound.run()
        await takeTurn()
      },
    }
  }

  async function close(): Promise<void> {
    if (isOpen) program?.[Symbol.dispose]()
    isOpen = false
  }
  const read = inputs.filter(({ name }) => !Object.hasOwn(masks, name))
  return { inputs: read, outputs, plan: { driver: 'xla', ...(precision && { precision }) }, bind, close, [Symbol.asyncDispose]: close }
}

function mustRecompute(graph: Graph, options: CheckOptions): boolean {
  const { device, log } = options.mirror
  const isTooLarge = activationsExceed(device.memory?.limitBytes ?? Number.POSITIVE_INFINITY, graph, options)
  if (isTooLarge) log.tellOnce(`the backward pass recomputes the activations, because they may not fit into the ${device.name}`)
  return isTooLarge
}
