/** The rules by which a GPU gives the results of the CPU. */
import assert from 'node:assert/strict'
import type { TrainRun } from 'tutti'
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

export type RunSummary = TrainRun['summary']

/** Runs a training command with more flags. */
export type Train = (flags: string) => Promise<RunSummary>

/** Trains on both devices, into the folders `gpu` and `cpu`, and resumes the run of the GPU. */
export async function trainsAlike(train: Train, steps: number, onGpu = ''): Promise<string> {
  const [gpu, cpu] = await Promise.all([train(`--steps ${steps} --out gpu --device gpu${onGpu}`), train(`--steps ${steps} --out cpu`)])
  const isClose = (loss = Number.NaN): boolean => Math.abs(loss - cpu.finalLoss!) <= lossMargin.share * cpu.finalLoss! + lossMargin.amount
  const finding = `loss ${gpu.finalLoss!.toPrecision(3)}, CPU ${cpu.finalLoss!.toPrecision(3)}`
  assert(gpu.device !== undefined && isClose(gpu.finalLoss), finding)
  const resumed = await train(`--steps ${steps + 1} --resume gpu --device gpu${onGpu}`)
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
