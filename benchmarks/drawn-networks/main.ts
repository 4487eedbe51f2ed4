/** A training step of networks that are drawn from a seed, against PyTorch. */
import { join } from 'node:path'
import { type BenchContext, type BenchRow, geometricMeanOf, timePerIteration } from '../../src/experiments/bench/bench.ts'
import { PythonPeer } from '../../src/experiments/bench/python-peer.ts'
import { optim } from '../../src/nn/optim.ts'
import type { ModelCase } from '../models/cases.ts'
import { compareWith } from '../models/peers.ts'
import { prepareStep } from '../models/training-step.ts'
import { modelOf } from './build.ts'
import { drawNetworks, type Network } from './draw.ts'

const seed = Number(process.env['TUTTI_BENCH_SEED'] ?? 2)
const numThreads = 2
const roundSeconds = 0.25
let peerVersions: Readonly<Record<string, string>> = {}

export const threads = `${numThreads} on both sides`
export const versions = (): Readonly<Record<string, string>> => ({ ...peerVersions, seed: `${seed}` })

const optimizers = { sgd: optim.sgd({ learningRate: 0.01, momentum: 0.9 }), adam: optim.adam({ learningRate: 1e-3 }) }

export function caseOf(network: Network): ModelCase {
  const { title, batchSize, classes, tokens = 1 } = network
  const training = { loss: 'cross-entropy', optimizer: optimizers[network.optimizer], batchSize, iterations: 1 } as const
  return { name: title, model: () => modelOf(network), classes, ids: tokens, ...training }
}

async function measure(network: Network, context: BenchContext): Promise<BenchRow> {
  const script = join(context.dir, 'peers', 'step.py')
  const start = { script, args: [JSON.stringify(network)], install: 'pip install torch', threads: numThreads, signal: context.signal }
  const torch = await PythonPeer.start(start)
  try {
    const each = caseOf(network)
    await using ours = await prepareStep(each, { driver: 'auto', intraOpThreads: numThreads })
    await ours.run()
    const count = Math.ceil(roundSeconds / (await timePerIteration(1, () => ours.run())))
    if (!('missing' in torch)) requireSameSize(network, each.model().numParameters, (await torch.round(1))['parameters'])
    const result = await compareWith(torch, ours, { ours: count, peer: count, rounds: context.rounds ?? (context.quick ? 1 : 7) })
    const title = `${network.title}, batch ${network.batchSize}, ${network.optimizer}`
    return { case: title, unit: 'ms/step', peerName: 'PyTorch', ...result, ...('missing' in torch && { note: torch.missing }) }
  } finally {
    if (!('missing' in torch)) {
      peerVersions = torch.versions
      await torch.close()
    }
  }
}

/** PyTorch's recurrent layers have a second bias, so small differences are allowed. */
function requireSameSize({ title }: Network, ours: number, theirs: unknown): void {
  if (!(Math.abs(ours / Number(theirs) - 1) < 0.02))
    throw new Error(`drawn-networks: PyTorch has built another ${title} — expected ${ours} parameters, got ${String(theirs)}`)
}

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const chosen = process.env['TUTTI_BENCH_MODELS']?.split(',')
  const networks = drawNetworks(seed).filter(({ family }) => chosen?.includes(family) ?? true)
  const rows: BenchRow[] = []
  for (const network of context.quick && !chosen ? networks.slice(0, 1) : networks) {
    rows.push(await measure(network, context))
    yield rows.at(-1)!
  }
  if (rows.length > 0 && rows.every(({ ratio }) => ratio !== null)) yield geometricMeanOf(rows)
}
