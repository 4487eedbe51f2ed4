import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import type { U8 } from '../../../base/memory/dtype.ts'
import type { Site, State, Task } from '../../../engine/roles/role.ts'

const treeTag = 1

/** An encoded tree, and some numbers about it. All trees of a forest have equally many. */
type Described = readonly [tree: U8, facts: Float64Array]

interface Collector {
  grow(t: number): Described
  /** Adds tree t to the forest of rank 0, and returns the score. */
  add(t: number, ...tree: Described): number
  state(): State
}

/** Takes one step for each tree. In a round, each worker grows one tree for rank 0, and then all agree whether to stop or to save. */
export function* collectTrees(site: Site, { grow, add, state }: Collector): Task {
  const { rank, worldSize: p, maxSteps } = site
  for (let first = site.firstStep, goesOn = first < maxSteps; goesOn; first += p) {
    const count = Math.min(p, maxSteps - first)
    if (rank > 0 && rank < count) yield* site.send(0, treeTag, encode(grow(first + rank)))
    const own = rank === 0 ? grow(first) : undefined
    let score = own ? add(first, ...own) : 0
    for (let from = 1; from < count; from++) {
      site.passStep(score)
      if (own) score = add(first + from, ...decode((yield* site.receive(treeTag, from)).bytes, own[1].byteLength))
    }
    goesOn = yield* site.step(score, state)
  }
}

const encode = ([tree, facts]: Described): U8 => concatenate(Uint8Array, [bytesOf(facts), tree])

const decode = (bytes: U8, factBytes: number): Described => [bytes.subarray(factBytes), new Float64Array(bytes.slice(0, factBytes).buffer)]

/** The fields that the systems which collect a forest have in common. */
export const forestSystem = {
  family: 'ensembles',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  faultOutcome: 2,
  rows: 'all',
  replicated: true,
  stateFrom: 'rank 0',
  takesMissing: true,
  takesWeights: true,
} as const
