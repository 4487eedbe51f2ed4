/**
 * Logarithmic collectives that move ranges of one array. A route lists the messages of one rank, and both the schedule and the traffic
 * counts follow that list.
 *
 *   all-gather       in each of ⌈log₂ p⌉ rounds, a rank passes on the blocks that it has; it sends n(p−1)/p bytes, as in a ring
 *   large broadcast  a tree scatters the blocks, and an all-gather follows; the root sends 2n(p−1)/p bytes instead of n⌈log₂ p⌉
 *   shared hosts     the first rank of each host gathers its blocks, all-gathers with the other hosts, and broadcasts the result
 *
 * Reduce-scatter and reduce take the same routes backwards, and add what arrives.
 * @see Thakur, Rabenseifner & Gropp, "Optimization of collective communication operations in MPICH", Int. J. High Perform. Comput. Appl. 19 (2005)
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import { copy } from '../core/fold.ts'
import type { CollectiveOperation } from '../core/header.ts'
import type { Steps } from '../core/progress.ts'
import { blockOf, edgesOf } from './blocks.ts'
import { branchesOf } from './gather-scatter.ts'
import { all, type Link, part, recvFold, startRecv, startSend } from './link.ts'

/** One message: the elements `[start, end)`, and the rank at its other end. */
interface Move {
  readonly peer: number
  readonly start: number
  readonly end: number
}

interface Round {
  readonly sends: readonly Move[]
  readonly receives: readonly Move[]
  /** Whether the sender still needs its elements. Backwards, such a round adds; any other round only copies. */
  readonly duplicates: boolean
}

export type RoutedOperation = Extract<CollectiveOperation, { kind: 'broadcast' | 'reduce' | 'allGather' | 'reduceScatter' }>

export function isRouted(operation: CollectiveOperation): operation is RoutedOperation {
  const { kind } = operation
  return kind === 'broadcast' || kind === 'reduce' || kind === 'allGather' || kind === 'reduceScatter'
}

export interface Route {
  readonly algorithm: string
  /** The rounds on the longest chain of messages. */
  readonly depth: number
  readonly rounds: readonly Round[]
}

type Path = Omit<Route, 'algorithm'>

/** Whether a broadcast or reduce goes in blocks. For fewer bytes or ranks, the second set of rounds costs more than it saves. */
export const goesInBlocks = (bytes: number, size: number): boolean => size > 4 && bytes >= 12288

export const wholeOf = (operation: RoutedOperation): NumericArray => (operation.kind === 'allGather' ? operation.into : operation.data)

/** Whether there are several hosts, and one of them has several consecutive ranks. */
export function sharesHosts(hostOf: readonly number[]): boolean {
  const { length } = firstRanks(hostOf)
  return length > 1 && length < hostOf.length
}

/** The route of one rank. Returns undefined if a ring or a binomial tree is as good. */
export function routeOf(operation: RoutedOperation, rank: number, size: number, hostOf: readonly number[]): Route | undefined {
  if (size <= 2) return undefined
  const whole = wholeOf(operation)
  const adds = 'op' in operation
  const isShared = sharesHosts(hostOf)
  const firsts = isShared ? firstRanks(hostOf) : upTo(size)
  const route = (name: string, { depth, rounds }: Path): Route => ({
    algorithm: isShared ? `${name} between hosts` : name,
    depth,
    rounds: adds ? backwards(rounds) : rounds,
  })

  if (!('root' in operation)) {
    if (size === 3 && !isShared) return undefined
    const edges = edgesOf(whole.length, size, operation.lengths)
    return route(adds ? 'recursive halving' : 'recursive doubling', allGatherOnHosts(whole, edges, rank, firsts))
  }

  if (!goesInBlocks(whole.byteLength, size)) return undefined
  const { root } = operation
  const { depth, rounds } = broadcastOnHosts(whole, rank, size, root, firsts)
  if (adds) return route('reduce-scatter and gather', { depth, rounds })
  // The root has all blocks already, and its array must stay untouched.
  const needed = rounds.map((round) => ({
    ...round,
    sends: round.sends.filter(({ peer }) => peer !== root),
    receives: rank === root ? [] : round.receives,
  }))
  return route('scatter and all-gather', { depth, rounds: needed })
}

/** Sends and receives the messages of a route. */
export function* followRoute(link: Link, operation: RoutedOperation, { rounds }: Route): Steps {
  const whole = wholeOf(operation)
  const view = ({ start, end }: Omit<Move, 'peer'>): NumericArray => part(whole, start, end)
  const own = view(blockOf(whole.length, link.size, link.rank, 'lengths' in operation ? operation.lengths : undefined))
  if (operation.kind === 'allGather') copy(operation.data, own)
  for (const { sends, receives, duplicates } of rounds) {
    const sending = sends.flatMap((move) => startSend(link, view(move), move.peer))
    if (duplicates && 'op' in operation) for (const move of receives) yield* recvFold(link, operation.op, view(move), move.peer)
    else yield* all(receives.flatMap((move) => startRecv(link, view(move), move.peer)))
    yield* all(sending)
  }
  if (operation.kind === 'reduceScatter') copy(own, operation.into)
}

function firstRanks(hostOf: readonly number[]): number[] {
  return upTo(hostOf.length).filter((rank) => hostOf[rank] !== hostOf[rank - 1])
}

/** The host of a rank, with its first rank and its number of ranks. `firsts` has the first rank of each host. */
function hostWith(rank: number, size: number, firsts: readonly number[]): { host: number; first: number; count: number } {
  const host = firsts.findLastIndex((first) => first <= rank)
  const first = firsts[host] as number
  return { host, first, count: (firsts[host + 1] ?? size) - first }
}

function allGatherOnHosts(whole: NumericArray, edges: readonly number[], rank: number, firsts: readonly number[]): Path {
  const { host, first, count } = hostWith(rank, edges.length - 1, firsts)
  const gather = backwards(scatter(edges.slice(first, first + count + 1), rank - first, 0))
  const between = rank === first ? allGather([...firsts.map((each) => edges[each] as number), whole.length], host) : []
  const inside = broadcast(whole, rank - first, count, 0)
  const rounds = [
    ...renamed(gather, (peer) => first + peer),
    ...renamed(between, (peer) => firsts[peer] as number),
    ...renamed(inside.rounds, (peer) => first + peer),
  ]
  return { depth: levelsOf(count) + levelsOf(firsts.length) + inside.depth, rounds }
}

function broadcastOnHosts(whole: NumericArray, rank: number, size: number, root: number, firsts: readonly number[]): Path {
  const { host, first, count } = hostWith(rank, size, firsts)
  const rootHost = hostWith(root, size, firsts).host
  const leaderOf = (each: number): number => (each === rootHost ? root : (firsts[each] as number))
  const between = broadcast(whole, host, firsts.length, rootHost)
  const inside = broadcast(whole, rank - first, count, leaderOf(host) - first)
  const leading = rank === leaderOf(host) ? renamed(between.rounds, leaderOf) : []
  return { depth: between.depth + inside.depth, rounds: [...leading, ...renamed(inside.rounds, (peer) => first + peer)] }
}

const levelsOf = (size: number): number => Math.ceil(Math.log2(size))

/** Recursive doubling if the number of ranks is a power of two. Otherwise Bruck's algorithm, in which a rank collects the blocks after its own. */
function allGather(edges: readonly number[], rank: number): Round[] {
  const size = edges.length - 1
  const inPairs = Number.isInteger(Math.log2(size))
  const rounds: Round[] = []
  for (let held = 1; held < size; held *= 2) {
    const to = inPairs ? rank ^ held : (rank + size - held) % size
    const from = inPairs ? to : (rank + held) % size
    const firstOf = (holder: number): number => (inPairs ? holder - (holder % held) : holder)
    const count = Math.min(held, size - held)
    rounds.push({ sends: moves(edges, to, firstOf(rank), count), receives: moves(edges, from, firstOf(from), count), duplicates: true })
  }
  return rounds
}

function scatter(edges: readonly number[], rank: number, root: number): Round[] {
  return branchesOf(rank, edges.length - 1, root).map(({ peer, first, count }) =>
    oneWay(moves(edges, peer, first, count), first === rank, false),
  )
}

function broadcast({ length, byteLength }: NumericArray, rank: number, size: number, root: number): Path {
  if (goesInBlocks(byteLength, size)) {
    const edges = edgesOf(length, size)
    return { depth: 2 * levelsOf(size), rounds: [...scatter(edges, rank, root), ...allGather(edges, rank)] }
  }
  const rounds = branchesOf(rank, size, root).map(({ peer, first }) => oneWay([{ peer, start: 0, end: length }], first === rank, true))
  return { depth: levelsOf(size), rounds }
}

function oneWay(list: readonly Move[], isReceiver: boolean, duplicates: boolean): Round {
  return isReceiver ? { sends: [], receives: list, duplicates } : { sends: list, receives: [], duplicates }
}

/** The messages for `count` blocks: two if they continue at the start of the array, and none if they are empty. */
function moves(edges: readonly number[], peer: number, first: number, count: number): Move[] {
  const size = edges.length - 1
  const blocks = (from: number, to: number): Move => ({ peer, start: edges[from] as number, end: edges[to] as number })
  return [blocks(first, Math.min(size, first + count)), blocks(0, Math.max(0, first + count - size))].filter(
    ({ start, end }) => start < end,
  )
}

function backwards(rounds: readonly Round[]): Round[] {
  return rounds.map((round) => ({ ...round, sends: round.receives, receives: round.sends })).reverse()
}

function renamed(rounds: readonly Round[], rankOf: (peer: number) => number): Round[] {
  const rename = (move: Move): Move => ({ ...move, peer: rankOf(move.peer) })
  return rounds.map((round) => ({ ...round, sends: round.sends.map(rename), receives: round.receives.map(rename) }))
}
