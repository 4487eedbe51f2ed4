/**
 * Cost formulas of the collectives, for n bytes and p ranks. Schedules are counted message by message, and must match these formulas.
 * The messages of a fabric's native collectives cannot be observed, so their traffic is taken from the formulas.
 *
 *   kind            algorithm             rounds               bytes sent by a rank
 *   allReduce       ring                  2(p−1)               2n(p−1)/p
 *                   halving-doubling      2 log₂ p (+2)        2n(p−1)/p (+n)
 *                   tree                  2⌈log₂ p⌉            up to n + n⌈log₂ p⌉ (rank 0: n⌈log₂ p⌉)
 *                   hierarchical          2(g−1) + 2(q−1)      2n(g−1)/g + 2(n/g)(q−1)/q
 *   reduceScatter,
 *   allGather       halving, doubling     ⌈log₂ p⌉             n(p−1)/p (a ring up to p = 3)
 *   broadcast       binomial              ⌈log₂ p⌉             n × children
 *   reduce          binomial              ⌈log₂ p⌉             n (root: 0)
 *   both, if large  in blocks             2⌈log₂ p⌉            up to 2n(p−1)/p
 *   gather, scatter linear                1                    own block (scatter: the root all others')
 *                   tree, from p = 8      ⌈log₂ p⌉             the blocks of a subtree
 *   allToAll        pairwise              1                    n(p−1)/p
 *                   Bruck, if small       ⌈log₂ p⌉             about n⌈log₂ p⌉/2
 *   barrier         dissemination         ⌈log₂ p⌉             0
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { BlockLengths } from '../communicator.ts'
import type { CollectiveOperation } from '../core/header.ts'
import { bruckRounds, usesBruck } from './all-to-all.ts'
import { blockOf } from './blocks.ts'
import { type Branch, familyOf, gathersInTree } from './gather-scatter.ts'
import { atPlace, groupByHost } from './hierarchical.ts'
import { isRouted, routeOf, wholeOf } from './route.ts'
import { upTo } from '../../base/up-to.ts'

/** The traffic of one rank in one collective. */
export interface PlannedTraffic {
  /** The algorithm whose formula was used. */
  readonly algorithm: string
  readonly rounds: number
  readonly sends: readonly { readonly to: number; readonly bytes: number; readonly messages: number }[]
}

/** Computes the traffic of one rank from the formula. Leaves out ranks that it sends nothing to. */
export function plannedTraffic(operation: CollectiveOperation, rank: number, size: number, hostOf: readonly number[]): PlannedTraffic {
  const planned = plannedRoute(operation, rank, size, hostOf) ?? formula(operation, rank, size, hostOf)
  return { ...planned, sends: planned.sends.filter((send) => send.messages > 0) }
}

function plannedRoute(operation: CollectiveOperation, rank: number, size: number, hostOf: readonly number[]): PlannedTraffic | undefined {
  if (!isRouted(operation)) return undefined
  const route = routeOf(operation, rank, size, hostOf)
  if (route === undefined) return undefined
  const width = wholeOf(operation).BYTES_PER_ELEMENT
  const moves = route.rounds.flatMap((round) => round.sends)
  const sends = moves.map(({ peer, start, end }) => ({ to: peer, bytes: width * (end - start), messages: 1 }))
  return { algorithm: route.algorithm, rounds: route.depth, sends }
}

function formula(operation: CollectiveOperation, rank: number, size: number, hostOf: readonly number[]): PlannedTraffic {
  const levels = Math.ceil(Math.log2(size))
  const right = (rank + 1) % size
  switch (operation.kind) {
    case 'barrier':
      return {
        algorithm: 'dissemination',
        rounds: levels,
        sends: Array.from({ length: levels }, (_, k) => ({ to: (rank + 2 ** k) % size, bytes: 0, messages: 1 })),
      }
    case 'broadcast':
      return { algorithm: 'binomial tree', rounds: levels, sends: broadcastSends(rank, size, operation.root, operation.data.byteLength) }
    case 'reduce':
      return { algorithm: 'binomial tree', rounds: levels, sends: reduceSends(rank, size, operation.root, operation.data.byteLength) }
    case 'allReduce':
      return plannedAllReduce(operation, rank, size, hostOf)
    case 'reduceScatter':
    case 'allGather': {
      const [whole, shift] = operation.kind === 'allGather' ? [operation.into, 0] : [operation.data, -1]
      const bytes = ringBytes(whole, rank, size, shift, operation.lengths)
      return { algorithm: 'ring', rounds: size - 1, sends: [{ to: right, bytes, messages: size - 1 }] }
    }
    case 'gather':
    case 'scatter': {
      const sends = rootedSends(operation, rank, size)
      return gathersInTree(size)
        ? { algorithm: 'binomial tree', rounds: levels, sends }
        : { algorithm: 'linear', rounds: Math.min(1, levels), sends }
    }
    case 'allToAll': {
      const bytes = operation.data.byteLength / size
      if (!usesBruck(operation, size))
        return { algorithm: 'pairwise', rounds: Math.min(1, levels), sends: others(rank, size).map((to) => ({ to, bytes, messages: 1 })) }
      const sends = bruckRounds(size).map(({ length }, k) => ({ to: (rank + 2 ** k) % size, bytes: length * bytes, messages: 1 }))
      return { algorithm: 'Bruck', rounds: levels, sends }
    }
  }
}

/** Only the root knows the lengths of all blocks, so another rank assumes that they equal its own. */
function rootedSends(operation: CollectiveOperation & { kind: 'gather' | 'scatter' }, rank: number, size: number): PlannedTraffic['sends'] {
  const { root } = operation
  const { parent, children } = familyOf(rank, size, root)
  const send = ({ peer }: Branch, bytes: number, withLength: boolean) =>
    withLength ? { to: peer, bytes: bytes + 4, messages: 2 } : { to: peer, bytes, messages: 1 }
  if (operation.kind === 'gather') return parent ? [send(parent, parent.count * operation.data.byteLength, parent.peer !== root)] : []
  const { data, into } = operation
  const length = rank === root && data ? data.length : size * into.length
  const offsetOf = (block: number): number => blockOf(length, size, block).start * into.BYTES_PER_ELEMENT
  return children.map((child) => send(child, offsetOf(child.first + child.count) - offsetOf(child.first), child.count > 1))
}

function plannedAllReduce(
  operation: CollectiveOperation & { kind: 'allReduce' },
  rank: number,
  size: number,
  hostOf: readonly number[],
): PlannedTraffic {
  const { data } = operation
  const levels = Math.ceil(Math.log2(size))
  const right = (rank + 1) % size
  const algorithm = operation.algorithm ?? 'native'
  if (algorithm === 'tree') {
    const sends = [...reduceSends(rank, size, 0, data.byteLength), ...broadcastSends(rank, size, 0, data.byteLength)]
    return { algorithm, rounds: 2 * levels, sends }
  }
  if (algorithm === 'halving-doubling') {
    const core = 2 ** Math.floor(Math.log2(size))
    const folded = size > core ? 2 : 0
    if (rank >= core)
      return { algorithm, rounds: 2 * Math.log2(core) + folded, sends: [{ to: rank - core, bytes: data.byteLength, messages: 1 }] }
    // Halves of an odd length differ by one element. The formula assumes equal halves.
    const sends = Array.from({ length: Math.log2(core) }, (_, k) => ({
      to: rank ^ (2 ** k),
      bytes: (2 * data.byteLength * 2 ** k) / core,
      messages: 2,
    }))
    if (rank + core < size) sends.push({ to: rank + core, bytes: data.byteLength, messages: 1 })
    return { algorithm, rounds: 2 * Math.log2(core) + folded, sends }
  }
  const hosts = algorithm === 'hierarchical' ? groupByHost(hostOf) : []
  if (hosts.length > 1 && hosts.every((ranks) => ranks.length === hosts[0]?.length)) {
    const inside = hosts.find((ranks) => ranks.includes(rank)) as number[]
    const g = inside.length
    const q = hosts.length
    const across = atPlace(hosts, inside.indexOf(rank))
    const neighbour = (ranks: readonly number[]) => ranks[(ranks.indexOf(rank) + 1) % ranks.length] as number
    const sends = [
      { to: neighbour(inside), bytes: (2 * data.byteLength * (g - 1)) / g, messages: 2 * (g - 1) },
      { to: neighbour(across), bytes: (2 * data.byteLength * (q - 1)) / (g * q), messages: 2 * (q - 1) },
    ]
    return { algorithm, rounds: 2 * (g - 1) + 2 * (q - 1), sends }
  }
  const bytes = ringBytes(data, rank, size, 0) + ringBytes(data, rank, size, 1)
  return { algorithm: 'ring', rounds: 2 * (size - 1), sends: [{ to: right, bytes, messages: 2 * (size - 1) }] }
}

/** Bytes of the chunks r+shift, r+shift−1, …, which are all chunks but one. */
function ringBytes(data: NumericArray, rank: number, size: number, shift: number, lengths?: BlockLengths): number {
  return data.byteLength - blockBytes(data, size, (rank + shift + 1 + size) % size, lengths)
}

function blockBytes(data: NumericArray, size: number, rank: number, lengths?: BlockLengths): number {
  const { start, end } = blockOf(data.length, size, rank, lengths)
  return (end - start) * data.BYTES_PER_ELEMENT
}

function others(rank: number, size: number): number[] {
  return upTo(size).filter((to) => to !== rank)
}

function reduceSends(rank: number, size: number, root: number, bytes: number): { to: number; bytes: number; messages: number }[] {
  const place = (rank - root + size) % size
  if (place === 0) return []
  const lowest = place & -place
  return [{ to: (place - lowest + root) % size, bytes, messages: 1 }]
}

function broadcastSends(rank: number, size: number, root: number, bytes: number): { to: number; bytes: number; messages: number }[] {
  const place = (rank - root + size) % size
  const limit = place === 0 ? size : place & -place
  const sends: { to: number; bytes: number; messages: number }[] = []
  for (let distance = 1; distance < limit; distance *= 2) {
    if (place + distance < size) sends.push({ to: (place + distance + root) % size, bytes, messages: 1 })
  }
  return sends
}
