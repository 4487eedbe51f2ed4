/** Chooses among the stumps of all workers. An *offer* is the score of a stump, its gain, the number of its words, and the words. */
import { bytesOf } from '../../../base/memory/bytes-of.ts'
import { ownAllReduce } from '../../../engine/program/parts.ts'
import type { RoleShape, Site, Task } from '../../../engine/roles/role.ts'
import { decodeTrees, encodeTree, type Tree } from './tree.ts'

interface Found {
  readonly tree: Tree
  readonly gain: number
}

/** Up to this number of workers, one sum has a slot for each offer. More workers first agree on the best score. */
const mostSlots = 7

export const offersLength = ({ classes, worldSize }: RoleShape): number => (11 + 2 * classes) * (worldSize <= mostSlots ? worldSize : 1)

const columnOf = (offers: ArrayLike<number>, at = 0): number => Math.max(offers[at + 6], ~offers[at + 6])

/** Returns the stump with the highest score. In a tie, the lowest column wins. */
export function* bestStump(site: Site, { tree, gain }: Found, score: number): Task<Found> {
  const words = new Int32Array(encodeTree(tree).buffer)
  const offer = [score, gain, words.length, ...words]
  const best = yield* site.worldSize <= mostSlots ? amongAll(site, offer) : amongBest(site, offer)
  return { tree: decodeTrees(bytesOf(new Int32Array(best.subarray(3, 3 + best[2]))))[0], gain: best[1] }
}

function* amongAll(site: Site, offer: readonly number[]): Task<Float64Array> {
  const offers = site.statistic.fill(0)
  const size = offers.length / site.worldSize
  offers.set(offer, site.rank * size)
  yield* site.sumStatistic(ownAllReduce(site.reproducible))
  let best = 0
  for (let at = size; at < offers.length; at += size)
    if ((offers[at] - offers[best] || columnOf(offers, best) - columnOf(offers, at)) > 0) best = at
  return offers.subarray(best)
}

/** Sums only the offers with the lowest key. The place of the score counts them, so only a tie needs the second key. */
function* amongBest(site: Site, offer: readonly number[]): Task<Float64Array> {
  const { statistic } = site
  const keys = [-offer[0], (offer[0] < 0 ? 0 : columnOf(offer)) * site.worldSize + site.rank]
  let isLeft = true
  for (const key of keys) {
    statistic[0] = isLeft ? key : Number.POSITIVE_INFINITY
    yield* site.min(statistic.subarray(0, 1))
    isLeft &&= statistic[0] === key
    statistic.fill(0)
    if (isLeft) statistic.set(offer)
    statistic[0] = Number(isLeft)
    yield* site.sumStatistic(ownAllReduce(site.reproducible))
    if (statistic[0] === 1) break
  }
  return statistic
}
