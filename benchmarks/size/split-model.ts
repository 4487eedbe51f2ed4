/** The memory of each process for a transformer that no single process can train. */
import { mkdtempSync, rmSync } from 'node:fs'
import { freemem, tmpdir } from 'node:os'
import { join } from 'node:path'
import { readRun } from 'tutti'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { fabricRequirements } from '../../dist/fabric/index.js'
import { measure } from './measure.ts'

const MiB = 2 ** 20
/** Frequent samples of so many threads would slow the run down. */
const sampleMs = 500

const full = { size: { width: 2048, layers: 10, heads: 16, vocabulary: 2048 }, workers: [8, 6], neededBytes: 14e9 }
const small = { size: { width: 1024, layers: 2, heads: 8, vocabulary: 1024 }, workers: [3, 2], neededBytes: 2e9 }

export async function* run({ quick, dir, log }: BenchContext): AsyncGenerator<BenchRow> {
  const { size, workers: counts, neededBytes } = quick ? small : full
  const { mpiProblem } = await fabricRequirements()
  const problem = mpiProblem ?? (freemem() < neededBytes ? `it needs ${neededBytes / 1e9} GB of free memory` : undefined)
  if (problem !== undefined) return log(`size: the split transformer is left out: ${problem}`)
  const out = mkdtempSync(join(tmpdir(), 'tutti-size-'))
  try {
    for (const [round, workers] of counts.entries()) {
      const where = `${round > 0 ? 'resumed ' : ''}on ${workers} processes`
      log(`size: a split transformer, ${where}`)
      const options = { size, workers, out, until: { steps: 2 + round }, ...(round > 0 && { resume: out }) }
      const { stdout, peakMiB } = await measure(process.execPath, [join(dir, 'train-split.mjs'), JSON.stringify(options)], sampleMs)
      const { numParameters, driverMiB } = JSON.parse(stdout) as { numParameters: number; driverMiB: number }
      const { config, ranks, summary } = readRun(out)
      const title = `split transformer, ${Math.round(numParameters / 1e6)}M parameters, ${where}`
      const workerMiB = Math.max(...ranks.map(({ peakRssBytes }) => peakRssBytes)) / MiB
      yield row(`${title}, largest worker`, workerMiB, `loss ${summary.finalLoss?.toFixed(3)} after ${summary.steps} steps`)
      yield row(`${title}, driver`, driverMiB, `the weights have ${Math.round((4 * numParameters) / MiB)} MiB`)
      yield row(`${title}, all processes`, peakMiB, `${Math.round(config.preflight.memoryBytes / MiB)} announced`)
    }
  } finally {
    rmSync(out, { recursive: true, force: true })
  }
}

function row(title: string, ours: number, note: string): BenchRow {
  return { case: title, unit: 'MiB', ours, peerName: 'none', peer: null, ratio: null, spread: 0, note }
}
