import { ConfigError } from '../../errors.ts'
import { type Graph, parameterPrefix } from '../../graph/graph.ts'
import { cut } from '../../graph/transforms/cut.ts'
import { applyUpdate, type BuildContext, ownAllReduce, trainingProgram } from '../../train/program/parts.ts'
import { on } from '../../train/program/program.ts'
import { passingOn } from '../../train/sharding/stages.ts'
import { upTo } from '../../up-to.ts'
import { defineSystem, option } from '../define.ts'

/**
 * Recurrent layers have most of the weights, and each step waits for the one before: every rank has some of these layers, and the parts of a batch stream
 * through them. Attention and the choice of words have few weights and much work: each rank does them for a part of the batch.
 *
 *   rank 0   layer 0:  a b c d     layer 2:  a b c d     attention, words: a c
 *   rank 1     layer 1:  a b c d     layer 3:  a b c d     attention, words: b d         and back the same way
 *
 *   w_attention: g ← Σᵢ gᵢ; gradients of recurrent layers never travel
 */
export const ono = defineSystem({
  id: 'ono',
  title: 'Recurrent layers by rank, attention by sample',
  family: 'model-parallel',
  summary: 'Each rank has some of the recurrent layers; what follows them is data-parallel, on the same ranks.',
  reference: {
    authors: 'Ono, Utiyama, Sumita',
    title: 'Hybrid Data-Model Parallel Training for Sequence-to-Sequence Recurrent Neural Network Machine Translation',
    venue: 'PSLT',
    year: 2019,
    url: 'https://arxiv.org/abs/1909.00562',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep:
    '2n(p−1)/p for n bytes of what follows the recurrent layers, and the sequences between layers of different ranks, there and back',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['seq2seq/multi30k'],
  networks: 'networks with recurrent layers',
  deviations: [
    'Parts of a batch follow each other through the layers; in the paper steps of time do.',
    'Layers are dealt out one after the other; in the paper a rank has a layer of the encoder and the same one of the decoder.',
  ],
  tuning:
    'For networks whose recurrent layers have most of the weights. Take as many ranks as there are such layers, or fewer; others share the attention alone.',
  options: {
    parts: option.integer({ default: 2, min: 1, doc: 'parts of a batch for each rank: what streams through the recurrent layers' }),
  },
  build(context, { parts: each }) {
    const { worldSize: ranks, reproducible } = context
    const stages = recurrentStages(context)
    const last = stages.length
    const whole = cut(context.graph as Graph, stages)
    const head = new Set(whole.segments.flatMap(({ stage, graph }) => (stage === last ? graph.inputs.map(({ name }) => name) : [])))
    const isOfHead = (name: string): boolean => head.has(parameterPrefix + name)
    // What follows the recurrent layers is done for each part by another rank.
    const parts = upTo(ranks * each).map((part) => passingOn(whole, (stage) => (stage === last ? part : stage) % ranks))
    const step = upTo(ranks).map((rank) => {
      const layers = upTo(last).filter((stage) => stage % ranks === rank)
      const own = upTo(each).map((n) => n * ranks + rank)
      const seen = layers.length > 0 ? upTo(parts.length) : own
      const how = (part: number, adds: boolean) => ({ ago: seen.length - 1 - seen.indexOf(part), adds })
      return on(
        rank,
        ...seen.map((part) => ({ do: 'batch', part, of: parts.length }) as const),
        ...layers.flatMap((stage) => seen.flatMap((part) => parts[part].forward(stage, how(part, false)))),
        ...own.flatMap((part) => [
          ...parts[part].forward(last, how(part, part !== rank)),
          ...parts[part].backward(last, how(part, part !== rank)),
        ]),
        ...layers.toReversed().flatMap((stage) => seen.flatMap((part, n) => parts[part].backward(stage, how(part, n > 0)))),
      )
    })
    const buckets = [context.backwardOrder.filter((name) => !isOfHead(name)), context.backwardOrder.filter(isOfHead)]
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial', pieces: parts[0].pieces, buckets },
      ...step,
      { do: 'allReduce', buffer: 'gradients', bucket: 1, algorithm: ownAllReduce(reproducible) },
      { do: 'agree', by: 'tail' },
      ...applyUpdate(),
    )
  },
})

/** Where each recurrent layer but the first begins, and what follows the last: layers that begin behind the one before. */
function recurrentStages({ graph, model }: BuildContext): string[] {
  const { nodes } = graph as Graph
  const firsts = new Map<string, number>()
  for (const [n, { layer }] of nodes.entries()) if (layer !== undefined && !firsts.has(layer)) firsts.set(layer, n)
  const ends = nodes.flatMap(({ op }, n) => (op === 'lstm' || op === 'gru' ? [n] : []))
  const starts = ends.flatMap((end) => [...firsts].find(([, first]) => first > end)?.[0] ?? [])
  if (ends.length > 0 && starts.length === ends.length) return starts
  throw new ConfigError(
    `ono: ${model?.name ?? 'the model'} cannot be shared so — expected recurrent layers, and others behind the last (tutti plan says what takes other networks)`,
  )
}
