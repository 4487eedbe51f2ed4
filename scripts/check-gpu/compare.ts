/** The rules by which a GPU gives the results of the CPU. */
import assert from 'node:assert/strict'
import { readRun } from 'tutti'
import type { Folder } from './folder.ts'

/** Rounding sends two runs on different paths, so their losses may differ by a share and a small amount. */
const lossMargin = { share: 0.15, amount: 0.02 }

/** Predictions are float32 on both devices. */
const predictionLimit = 1e-3

/** The norm of the difference, relative to that of `expected`. */
export function relativeError(found: ArrayLike<number>, expected: ArrayLike<number>): number {
  let [difference, norm] = [0, 1e-12]
  for (let at = 0; at < expected.length; at++) {
    difference += (found[at] - expected[at]) ** 2
    norm += expected[at] ** 2
  }
  return found.length === expected.length ? Math.sqrt(difference / norm) : Number.NaN
}

/** Runs a training command with more flags. */
export type Train = (flags: string) => Promise<unknown>

/** Trains on both devices, into the folders `gpu` and `cpu`, and resumes the run of the GPU. */
export async function trainsAlike(folder: Folder, train: Train, steps: number, onGpu = ''): Promise<string> {
  await Promise.all([train(`--steps ${steps} --out gpu --device gpu${onGpu}`), train(`--steps ${steps} --out cpu`)])
  const [{ summary: gpu }, { summary: cpu, metrics }] = [readRun(folder.at('gpu')), readRun(folder.at('cpu'))]
  const expected = cpu.finalLoss!
  const isClose = (loss = Number.NaN): boolean => Math.abs(loss - expected) <= lossMargin.share * expected + lossMargin.amount
  const [first] = metrics.filter((row) => row.kind === 'step')
  const finding = `loss ${first.loss.toPrecision(3)} to ${gpu.finalLoss!.toPrecision(3)}, CPU ${expected.toPrecision(3)}`
  // The GPU must also make at least half of the progress, or a model that has learned little would pass without learning.
  assert(gpu.device !== undefined && isClose(gpu.finalLoss) && gpu.finalLoss! < (first.loss + expected) / 2, finding)
  await train(`--steps ${steps + 1} --resume gpu --device gpu${onGpu}`)
  const resumed = readRun(folder.at('gpu')).summary
  assert(resumed.resumedAt === steps && isClose(resumed.finalLoss), `resumed at step ${resumed.resumedAt}, loss ${resumed.finalLoss}`)
  return `${finding}; first step ${gpu.device.gradientError.toExponential(0)}`
}

/** @param predict - Returns the numbers that a device predicts */
export async function predictsAlike(predict: (device: string) => Promise<readonly number[]>): Promise<string> {
  const [gpu, cpu] = await Promise.all([predict('gpu'), predict('cpu')])
  const error = relativeError(gpu, cpu)
  const finding = `predictions ${error.toExponential(0)}`
  assert(cpu.length > 0 && error <= predictionLimit, finding)
  return finding
}

/** All fractions in a result. */
export const fractionsIn = (result: unknown): number[] => (JSON.stringify(result).match(/-?\d+\.\d+(e-?\d+)?/g) ?? []).map(Number)

export function commandPredictsAlike(folder: Folder, line: string): Promise<string> {
  return predictsAlike(async (device) =>
    fractionsIn((await folder.tutti<{ predictions: unknown }>(`${line} --device ${device}`)).predictions),
  )
}
