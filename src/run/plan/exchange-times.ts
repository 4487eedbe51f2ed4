/** Prices any exchange from the times that were measured on the hosts. */
import type { Operation } from '../../fabric/communicator.ts'
import type { CollectiveOperation } from '../../fabric/core/header.ts'
import { collectiveSeconds, withBestAlgorithm } from '../../fabric/virtual/collective-time.ts'
import type { VirtualCosts } from '../../fabric/virtual/virtual-group.ts'

/** The times of one kind of exchange, for at least two growing sizes. */
export type Curve = readonly { readonly bytes: number; readonly seconds: number }[]

/** The collectives are those of all workers. In `send`, each host sends to the next one. */
export type Curves = Readonly<Record<'allReduce' | 'allGather' | 'reduceScatter' | 'send', Curve>>

/** Open MPI transfers a longer message only after its receiver has asked for it (fabric/mpi/library-settings.ts). */
const eagerBytes = 2 ** 19

/** The slope at the end of a curve. It is kept near the mean, because one delayed measurement could make it negative. */
function secondsPerByte(curve: Curve): number {
  const [before, last] = [curve.at(-2)!, curve.at(-1)!]
  const [slope, mean] = [(last.seconds - before.seconds) / (last.bytes - before.bytes), last.seconds / last.bytes]
  return Math.min(mean, Math.max(mean / 4, slope))
}

/** Interpolates a curve, or continues it. */
export function secondsAt(curve: Curve, bytes: number): number {
  const before = curve.findLast((point) => point.bytes <= bytes)
  if (!before) return curve[0]!.seconds
  const after = curve[curve.indexOf(before) + 1]
  const slope = after ? (after.seconds - before.seconds) / (after.bytes - before.bytes) : secondsPerByte(curve)
  return before.seconds + slope * (bytes - before.bytes)
}

export function linksOf({ send }: Curves): VirtualCosts {
  return { latencySeconds: Math.min(...send.map(({ seconds }) => seconds)), secondsPerByte: secondsPerByte(send), isNetwork: true }
}

/**
 * The time of an exchange, after all its ranks have started it. A collective that was not measured, such as one of a smaller group,
 * differs from a measured one as their formulas do.
 */
export function exchangeSeconds(curves: Curves, workers: number, operation: Operation, size: number): number {
  const links = linksOf(curves)
  if (operation.kind === 'send' || size === 1) return 0
  if (operation.kind === 'barrier') return secondsAt(curves.allReduce, 0)
  const isInto = operation.kind === 'recv' || operation.kind === 'allGather' || operation.kind === 'scatter'
  const data = isInto ? operation.into : operation.data
  if (operation.kind === 'recv') return data.byteLength < eagerBytes ? 0 : secondsAt(curves.send, data.byteLength) - links.latencySeconds
  const kind = operation.kind === 'allReduce' || operation.kind === 'reduceScatter' ? operation.kind : 'allGather'
  const formula = (each: CollectiveOperation, ranks: number): number =>
    collectiveSeconds(withBestAlgorithm(each, ranks, links), ranks, links)
  const measured = { kind, data, into: data, op: 'sum' } as CollectiveOperation
  return (secondsAt(curves[kind], data.byteLength) * formula(operation, size)) / formula(measured, workers)
}
