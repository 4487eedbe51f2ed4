/** The lowering of every operator, and the format in which its result is stored. */
import { BackendError } from '../../../../base/errors.ts'
import { faultText } from '../../../../base/text/fault-text.ts'
import { type Graph, isBatchDim, type Node, type TensorType } from '../../../graph/graph.ts'
import type { OpName } from '../../../graph/ops/attributes.ts'
import type { LowerContext } from '../../../graph/ops/rule.ts'
import { ops, ruleOf } from '../../../graph/ops/table.ts'
import type { Precision } from '../../choice/driver-plan.ts'
import type { Lowerings } from '../../lower.ts'
import { attentionRules } from './attention.ts'
import type { HloBuilder } from './builder.ts'
import { batchNormRules, poolingRules } from './images.ts'
import { layerNormRules } from './layer-norm.ts'
import { ctcRules, gruRules, lstmRules } from './loops.ts'
import { productRules } from './products.ts'
import { barrierRules } from './recompute.ts'
import { tableRules } from './tables.ts'

/**
 * If one of these operators, or its gradient, reads an activation in bfloat16, it also writes one. All other operators write float32, such
 * as sums, losses and the states of recurrent layers.
 */
const rounding: readonly string[] = [
  ...['add', 'sub', 'mul', 'scale', 'dropout', 'pad', 'embedding', 'rotary', 'batchMatmul', 'attention', 'softmaxCrossEntropy'],
  ...['relu', 'leakyRelu', 'gelu', 'geluTanh', 'silu', 'clip', 'avgPool', 'maxPool', 'upsample'],
  ...['batchNorm', 'batchNormTrain', 'batchNormInput', 'layerNorm', 'rmsNorm'],
]

/**
 * These gradients repeat a part of the forward pass on their first input. XLA would rather store that part, in float32, which costs more
 * than computing it again.
 */
const repeating: readonly OpName[] = [
  'geluGradient',
  'geluTanhGradient',
  'siluGradient',
  'layerNormGradient',
  'layerNormGainGradient',
  'rmsNormGradient',
]

/** Operators without their own rule go through their portable ONNX nodes. @param graph - The graph before its batch size is bound */
export function rulesFor(hlo: HloBuilder, graph: Graph, precision: Precision, capability: number): Lowerings {
  const activations = new Set(graph.nodes.filter(({ shape }) => shape.some(isBatchDim)).map(({ id }) => id))
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]))
  const isActivation = (node: TensorType): boolean => activations.has((node as Node).id)
  const own: Lowerings = {
    ...productRules(hlo, precision, isActivation),
    ...poolingRules(hlo),
    ...batchNormRules(hlo),
    ...layerNormRules(hlo),
    ...attentionRules(hlo, precision, capability),
    ...lstmRules(hlo, precision),
    ...gruRules(hlo, precision),
    ...ctcRules(hlo),
    ...tableRules(hlo, (node) => isOfProducts(node as Node, nodes)),
    ...barrierRules(hlo),
  }

  /** The newest barrier behind each value. Each one follows the last, because XLA would merge equal ones. */
  const barriers = new Map<string, string>()
  function disguised(x: string): string {
    barriers.set(
      x,
      hlo.asStored(barriers.get(x) ?? x, (stored) => hlo.op('optimization_barrier', [stored])),
    )
    return barriers.get(x)!
  }

  function lower(op: OpName, given: LowerContext<never>): string {
    const inputs = repeating.includes(op) && hlo.isNarrow(given.inputs[0]) && given.inputs.with(0, disguised(given.inputs[0]))
    const context = inputs ? { ...given, inputs, inputAs: (at: number) => inputs[at] } : given
    hlo.layer = (context.type as Node).layer ?? op
    const result = own[op]?.(context) ?? portable(op, context)
    const rounds = rounding.includes(op.replace(/Gradient$/, '')) && isActivation(context.type) && context.inputs.some(hlo.isNarrow)
    return rounds ? hlo.round(result) : result
  }
  return Object.fromEntries((Object.keys(ops) as OpName[]).map((op) => [op, (context: LowerContext<never>) => lower(op, context)]))
}

/** Whether a value is a sum of matrix products, such as that of a layer and its adapter. */
function isOfProducts(node: Node | undefined, nodes: ReadonlyMap<string, Node>): boolean {
  if (node?.op !== 'add' && node?.op !== 'reshape') return node?.op === 'matmul'
  return node.inputs.every((id) => isOfProducts(nodes.get(id), nodes))
}

function portable(op: OpName, context: LowerContext<never>): string {
  try {
    return ruleOf(op).lower(context)
  } catch (error) {
    if (!(error instanceof BackendError)) throw error
    const message = faultText('gpu: the model cannot run on a GPU', 'operators that XLA can run', op, 'use the device cpu')
    throw new BackendError(message, { op }, error)
  }
}
