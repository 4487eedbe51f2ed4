import { BackendError } from '../../../base/errors.ts'
import { type Graph, valueTypes } from '../../graph/graph.ts'
import { simplify } from '../../graph/transforms/simplify.ts'
import type { OpName } from '../../graph/ops/attributes.ts'
import type { CpuPrecision, Products } from '../choice/driver-plan.ts'
import { bufferFor, interfaceOf } from '../bind-buffers.ts'
import { DnnError } from '../onednn/library.ts'
import { Resources } from '../onednn/resources.ts'
import { dnnRuleOf } from '../onednn/rules/table.ts'
import type { Bound, Buffers, Executable } from '../executable.ts'
import { lowerGraph } from '../lower.ts'
import { type ArenaKind, OrtSession } from '../ort.ts'
import { threadsForNode, threadsForSession } from '../threads-for.ts'
import { takeTurn } from '../turn.ts'
import { assignSides } from './assign.ts'
import { Block } from './block.ts'
import { planParts } from './parts.ts'
import { Recorder } from './recorder.ts'
import { rewrite } from './rewrite.ts'
import { bindSteps } from './bind-steps.ts'
import type { Step } from './step.ts'

/** Options of {@link compilePartitioned}. */
export interface PartitionOptions {
  readonly intraOpThreads: number
  /** Where intermediate values are allocated (default: `own`). `none` affects only the ONNX Runtime sessions. */
  readonly arena?: ArenaKind
  /** The formulations of the measured products. For other products, `kernel-table.ts` decides. */
  readonly products?: Products
  /** The format of the operands of large products and convolutions (default: `float32`). */
  readonly precision?: CpuPrecision
  /** For tests: runs every supported node on oneDNN, even if that is slower (default: false). */
  readonly eager?: boolean
}

/**
 * Compiles a graph to steps on two backends. Convolutions, large matrix products and the operators around them run on oneDNN, and images
 * stay in its preferred layouts from layer to layer. Everything else runs in ONNX Runtime sessions. One block of memory holds all values
 * between the steps.
 * @throws {BackendError} BACKEND if oneDNN is not installed, or ONNX Runtime rejects a subgraph
 * @param bound - A graph with a bound batch size
 */
export async function compilePartitioned(bound: Graph, options: PartitionOptions): Promise<Executable> {
  const { inputs, outputs } = interfaceOf(bound)
  const resources = new Resources(options.intraOpThreads, options.precision)
  const sessions = new Map<Step, OrtSession>()
  const { intraOpThreads, arena = 'own' } = options
  let block: Block | undefined
  const close = async (): Promise<void> => {
    for (const session of sessions.values()) session.close()
    resources.close()
    block?.close()
  }
  try {
    const graph = rewrite(simplify(bound), resources.library.instructions.lanes)
    const steps = recordSteps(graph, resources, options)
    const parts = steps.filter((step) => step.kind === 'session')
    // The sessions run one at a time, so they can share their memory.
    const partArena = arena === 'own' && parts.length > 1 ? 'shared' : arena
    for (const part of parts) {
      const model = lowerGraph(part.graph, { target: 'native' }).finish('part')
      sessions.set(part, OrtSession.create(model, { intraOpThreads: threadsForSession(part.graph, intraOpThreads), arena: partArena }))
    }
    const memory = new Block(steps, arena === 'shared')
    block = memory
    const { functions, stream } = resources.library
    const bind = (buffers: Buffers): Bound => {
      const arrays = new Map([
        ...inputs.map((info) => [`input ${info.name}`, bufferFor(info, buffers)] as const),
        ...outputs.map((info) => [`output ${info.name}`, bufferFor(info, buffers)] as const),
      ])
      // Addresses are resolved in the first run, because shared memory has its final size only after all executables are compiled.
      let place: object | undefined
      let run = (): void => {}
      return {
        async run() {
          if (!resources.isOpen) throw new BackendError('onednn: the executable is closed — expected an open one (compile again)')
          if (place !== memory.place) {
            run = bindSteps(steps, { resources, sessions, block: memory, arrays })
            place = memory.place
          }
          run()
          functions.wait(stream)
          await takeTurn()
        },
      }
    }
    const { precision } = resources
    const plan = { driver: 'onednn', products: options.products ?? {}, ...(precision === 'float32' ? {} : { precision }) } as const
    return { inputs, outputs, plan, bind, close, [Symbol.asyncDispose]: close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Records all steps. If oneDNN rejects a node, that node moves to ONNX Runtime and the recording starts again. */
function recordSteps(graph: Graph, resources: Resources, options: PartitionOptions, excluded = new Set<string>()): readonly Step[] {
  const { eager = false, products = {} } = options
  const assignment = assignSides(graph, { excluded, products, eager })
  const { fusions } = assignment
  const record = new Recorder(graph, resources)
  const uses = new Set(graph.nodes.flatMap((node) => node.inputs.map((id, i) => `${node.op} ${i} ${id}`)))
  const usedBy = (id: string, op: OpName, input: number): boolean => uses.has(`${op} ${input} ${id}`)
  const byId = new Map(graph.nodes.map((node) => [node.id, node]))
  const remembered = { pools: new Map(), norms: new Map(), rectified: new Map(), rotations: new Map() }
  const context = { record, resources, fusions, products, usedBy, nodes: byId, ...remembered }
  const types = valueTypes(graph)
  for (const { side, nodes } of planParts(graph, assignment)) {
    if (side === 'onnxruntime') {
      record.session(nodes)
      continue
    }
    for (const node of nodes) {
      resources.threads = threadsForNode(node, types, resources.mostThreads)
      try {
        if (!fusions.absorbed.has(node.id)) dnnRuleOf(node)?.emit({ ...context, node })
      } catch (error) {
        if (!(error instanceof DnnError && error.isUnimplemented)) throw error
        return recordSteps(graph, resources, options, excluded.add(node.id))
      }
      record.settle(node.id)
    }
  }
  return record.finish()
}
