import { type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { type Bench, numbersOf } from './sides.ts'

const prompts = [
  'Once upon a time, in a small village by the sea, there lived',
  'The capital of France is',
  'In a shocking finding, scientists discovered',
  'My favourite recipe needs only',
  'The meeting was postponed because',
  'To train a neural network, you first',
  'She opened the door and',
  'The weather tomorrow will be',
]

/** Greedy generation of 64 tokens for each prompt, in tokens per second of processor time. */
export async function* generationRows(bench: Bench, model: string): AsyncGenerator<BenchRow> {
  for (const count of bench.quick ? [1] : [1, prompts.length]) {
    const title = `tokens per second of ${model.split('/')[1]}${count === 1 ? '' : `, ${count} prompts at once`}`
    yield bench.kept.find((row) => row.case === title) ?? (await measured(bench, model, title, count))
  }
}

async function measured(bench: Bench, model: string, title: string, count: number): Promise<BenchRow> {
  const job = JSON.stringify({ model, prompts: prompts.slice(0, count), tokens: 64 })
  const [ours, theirs]: [number[], number[]] = [[], []]
  let note = 'pip install torch==2.13.0 transformers'
  for (let round = 0; round < (bench.rounds ?? 3); round++) {
    bench.log(`pretrained: ${title}, round ${round + 1}`)
    const own = await numbersOf(bench, ['generation.mjs', job])
    ours.push(own['tokensPerSecond']!)
    if (!bench.hasPeer) continue
    const other = await numbersOf(bench, ['peers/generation.py', job])
    theirs.push(other['tokensPerSecond']!)
    note = own['checksum'] === other['checksum'] ? 'the same tokens' : 'the tokens differ'
  }
  const ratios = theirs.map((speed, round) => ours[round]! / speed)
  const peer = bench.hasPeer ? { peer: median(theirs), ratio: median(ratios) } : { peer: null, ratio: null }
  const spread = relativeSpread(bench.hasPeer ? ratios : ours)
  return { case: title, unit: 'tokens/s', ours: median(ours), peerName: 'transformers', ...peer, spread, note }
}
