/** Steps of SmolLM2 with adapters, on one worker and on two processes. */
import type { BenchRow } from '../../dist/experiments/bench/bench.js'
import { type Bench, compared, type Measure, smolLm2 } from './sides.ts'

const rows = 4
const tokensOf = ({ quick }: Bench): number => (quick ? 16 : 128)
const titleOf = (bench: Bench): string => `SmolLM2, ${rows} × ${tokensOf(bench)} tokens, adapters`

export function languageStepRows(bench: Bench): AsyncGenerator<BenchRow> {
  return measured(bench, { workers: 1 }, 'PyTorch', [
    { case: `step of ${titleOf(bench)}`, unit: 's CPU', of: (numbers) => numbers['stepSeconds']! },
    { case: `memory of ${titleOf(bench)}`, unit: 'MiB', of: (numbers) => numbers['peakBytes']! / 2 ** 20 },
  ])
}

export function processRows(bench: Bench, system: 'bsp' | 'fsdp'): AsyncGenerator<BenchRow> {
  return measured(bench, { workers: 2, system }, system === 'bsp' ? 'DDP' : 'FSDP', [
    { case: `${system} on two processes, each with ${titleOf(bench)}`, unit: 's', of: (numbers) => numbers['stepSeconds']! },
  ])
}

function measured(bench: Bench, place: object, peerName: string, measures: readonly Measure[]): AsyncGenerator<BenchRow> {
  const sizes = { rows, tokens: tokensOf(bench), rank: 8, skipped: 1, steps: bench.quick ? 1 : 3 }
  const job = JSON.stringify({ model: smolLm2, text: 'a quiet film '.repeat(60), ...sizes, ...place })
  return compared(bench, smolLm2, measures, ['language-steps.mjs', job], ['peers/language_steps.py', job], peerName)
}
