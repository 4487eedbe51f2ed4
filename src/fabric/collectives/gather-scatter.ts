/**
 * Gather and scatter. With few ranks, each block goes straight to its place. With more, the blocks follow a tree of ⌈log₂ p⌉ levels:
 *
 *   scatter, p = 8, root 0     0→4 (blocks 4 to 7)     0→2, 4→6 (two blocks each)     0→1, 2→3, 4→5, 6→7
 *
 * Only the root knows the length of the array, so a rank that passes blocks on first receives their length.
 */
import type { NumericArray } from '../../base/memory/dtype.ts'
import { upTo } from '../../base/up-to.ts'
import { blockRange } from '../communicator.ts'
import { copy } from '../core/fold.ts'
import type { Steps, Waitable } from '../core/progress.ts'
import { all, type Link, part, startRecv, startSend } from './link.ts'

/** An edge of a tree. The `count` ranks from `first` on are below it, and `first` is its lower end. */
export interface Branch {
  readonly peer: number
  readonly first: number
  readonly count: number
}

/** The edges at `rank`, from the top down, in a tree that halves the ranks at each level. Every subtree has consecutive ranks. */
export function branchesOf(rank: number, size: number, root: number): Branch[] {
  const branches: Branch[] = []
  let [start, end, head] = [0, size, root]
  while (end - start > 1) {
    const middle = Math.ceil((start + end) / 2)
    const [first, count] = head < middle ? [middle, end - middle] : [start, middle - start]
    if (rank === head || rank === first) branches.push({ peer: rank === head ? first : head, first, count })
    if (rank >= first && rank < first + count) head = first
    if (rank < middle) end = middle
    else start = middle
  }
  return branches
}

/** For fewer ranks, a tree saves the root at most one message. */
export const gathersInTree = (size: number): boolean => size >= 8

/** The edges at `rank` in a gather or scatter. */
export function familyOf(rank: number, size: number, root: number): { parent: Branch | undefined; children: Branch[] } {
  const branches = gathersInTree(size) ? branchesOf(rank, size, root) : starOf(rank, size, root)
  return { parent: rank === root ? undefined : branches.shift(), children: branches }
}

function starOf(rank: number, size: number, root: number): Branch[] {
  if (rank !== root) return [{ peer: root, first: rank, count: 1 }]
  return upTo(size).flatMap((peer) => (peer === root ? [] : [{ peer, first: peer, count: 1 }]))
}

/** Fills the root's `into` with the blocks of all ranks, in rank order. */
export function* gatherToRoot(link: Link, data: NumericArray, into: NumericArray | undefined, root: number): Steps {
  const { parent, children } = familyOf(link.rank, link.size, root)
  const length = Int32Array.of(data.length)
  if (parent) {
    const lengths = new Int32Array(children.length)
    yield* all(children.map(({ peer }, child) => link.recv(part(lengths, child, child + 1), peer)))
    length[0] = lengths.reduce((sum, each) => sum + each, data.length)
  }
  const announcing = parent && parent.peer !== root ? [link.send(length, parent.peer)] : []
  const held = parent ? roomFor(link, data, length[0] as number) : (into as NumericArray)
  try {
    const blocks = blocksIn(held, parent ?? { first: 0, count: link.size })
    copy(data, blocks(link.rank, 1))
    // The small subtrees are ready first.
    yield* all(children.toReversed().flatMap(({ peer, first, count }) => startRecv(link, blocks(first, count), peer)))
    if (parent) yield* all([...announcing, ...startSend(link, held, parent.peer)])
  } finally {
    if (parent && held !== data) link.workspace.giveBack(held)
  }
}

/** Fills each rank's `into` with its block of the root's `data`. */
export function* scatterFromRoot(link: Link, data: NumericArray | undefined, into: NumericArray, root: number): Steps {
  const { parent, children } = familyOf(link.rank, link.size, root)
  const length = Int32Array.of(into.length)
  if (parent && parent.count > 1) yield link.recv(length, parent.peer)
  const held = parent ? roomFor(link, into, length[0] as number) : (data as NumericArray)
  try {
    if (parent) yield* all(startRecv(link, held, parent.peer))
    const blocks = blocksIn(held, parent ?? { first: 0, count: link.size })
    const sending: Waitable[] = []
    for (const { peer, first, count } of children) {
      const sent = blocks(first, count)
      // A rank that passes blocks on gets the whole link, because others wait for it.
      if (count > 1) yield* all([link.send(Int32Array.of(sent.length), peer), ...startSend(link, sent, peer)])
      else sending.push(...startSend(link, sent, peer))
    }
    yield* all(sending)
    copy(blocks(link.rank, 1), into)
  } finally {
    if (parent && held !== into) link.workspace.giveBack(held)
  }
}

function roomFor(link: Link, own: NumericArray, length: number): NumericArray {
  return length === own.length ? own : link.workspace.take(own, length)
}

/** Finds blocks in the array of a subtree. The longer blocks come first, so `blockRange` divides it as it divides the whole array. */
function blocksIn(held: NumericArray, subtree: Omit<Branch, 'peer'>): (first: number, count: number) => NumericArray {
  const startOf = (rank: number): number => blockRange(held.length, subtree.count, rank - subtree.first).start
  return (first, count) => part(held, startOf(first), startOf(first + count))
}
