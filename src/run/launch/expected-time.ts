import { availableCores } from '../../base/memory/machine.ts'
import type { Spread } from './spread.ts'

/**
 * A rough number of floating-point operations per second and thread: measured are 12 billion for small convolutions and 50 billion for wide
 * layers.
 */
const flopsPerSecond = 2.5e10

/** The fixed costs of a step, in seconds: calls, synchronising the workers, and messages between processes. */
const overheads = { call: 2e-4, meeting: 2e-4, message: 5e-4 } as const

/** Estimates the training time from the arithmetic per core and a fixed cost per step. */
export function expectedSeconds(steps: number, flopsPerStep: number, { fabric, workers, processes, hosts }: Spread): number {
  const hands = fabric === 'virtual' ? 1 : Math.min(workers, hosts.length > 0 ? workers : availableCores())
  const meeting = (workers > 1 ? overheads.meeting : 0) + (processes > 1 ? overheads.message : 0)
  return steps * (flopsPerStep / flopsPerSecond / hands + overheads.call + meeting)
}
