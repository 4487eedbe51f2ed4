import { ConfigError } from '../../base/errors.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { SecretMeans } from './parts/secret-means.ts'
import { provenLinks } from '../../engine/privacy/proven-links.ts'
import { type Links, secretSum } from '../../engine/privacy/secret-sum.ts'
import type { Outcome, RoleShape, Site, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'
import { layOutLloyd, type LloydMemory } from './parts/lloyd-learner.ts'
import { meansOptions, meansSystem } from './parts/clustering-system.ts'

const options = {
  ...meansOptions,
  threshold: option.integer({ default: 0, min: 0, doc: 't, fewer workers than this learn nothing from their shares; 0 for a majority' }),
  minRows: option.integer({
    default: 2,
    min: 1,
    doc: 'a cluster with fewer rows joins the nearest ones, because its sum would reveal them',
  }),
  proofRounds: option.integer({ default: 69, min: 1, max: 1000, doc: 'r, an impostor passes with a probability of at most (2/3)^r' }),
}
type Options = OptionValues<typeof options> & Readonly<Record<string, unknown>>

/**
 * Use this system to study k-means in which the messages reveal neither the rows of a worker, nor its sums and counts.
 *
 *   identify   each worker proves to each other one that it knows the secret of its public key      Stern's zero-knowledge scheme
 *   seed       start with the mean of all rows, and split the widest clusters until there are k      on shares, as below
 *   repeat     each worker assigns its rows to the nearest centres
 *              a cluster with fewer than minRows rows in all is removed, and a large one is split instead
 *              each worker splits its counts and sums into Shamir shares with threshold t, and sends one to each worker
 *              each worker adds the shares that it holds, and sends the total to all
 *              m_c ← sums_c / counts_c, interpolated from t totals
 *   until      the centres no longer move
 *
 * All workers learn the centres, sums and counts of all rows in each step.
 */
export const kmPrivate = defineRoleSystem({
  ...meansSystem,
  id: 'km-private',
  title: 'K-means on secret shares',
  isSecure: true,
  module: import.meta.url,
  summary: 'Workers prove their identity, and then add their sums and counts as secret shares, so that none sees those of another.',
  reference: {
    authors: 'Patel, Patel, Jinwala',
    title: 'Privacy Preserving Distributed K-Means Clustering in Malicious Model Using Zero Knowledge Proof',
    venue: 'ICDCIT',
    year: 2013,
  },
  isFromAbstract: true,
  reveals: 'sums',
  rung: '1e-5',
  evaluates: 'the inertia of all rows',
  bytesPerStep: '2(p−1)·(16(k(d+1)+1) + 48), after (p−1)·(417r + 128) for the proofs',
  workloads: ['kmeans/blobs-small', 'kmeans/water-treatment'],
  deviations: [
    'We know only the abstract of the paper, which names secret sharing and code-based identification. The steps are our reading.',
    'Workers prove their identity once. The proof covers a key that encrypts and authenticates all later messages.',
    'Workers register their public keys when the run starts. A wrong proof or a wrong share ends the run.',
    'The initial centres come from splitting clusters (Linde, Buzo, Gray 1980), because k-means++ would reveal k rows.',
  ],
  tuning:
    'Raise `threshold` to withstand more workers that collude. Keep it below the number of workers to detect a worker that sends a wrong total.',
  options,
  replicated: true,
  layOut(shape, allocate) {
    thresholdOf(shape)
    const { k, minRows } = shape.options
    if (shape.rows < k * minRows)
      throw new ConfigError(
        `km-private: too few rows — expected at least ${minRows} for each of ${k} clusters, got ${shape.rows} (lower k)`,
      )
    return layOutLloyd(shape, allocate)
  },
  roles: {
    *party(site) {
      // Sites have proved their identities to each other already, and their sums are masked.
      if (site.owners) return yield* clusterWith(site.sum, site)
      return yield* clusterOver(yield* provenLinks(site, site.options.proofRounds), site)
    },
  },
})

/** K-means in which all numbers about rows pass through `links`, as shares. */
export function clusterOver(links: Links, site: Site<LloydMemory, Options>): Task<Outcome> {
  const t = thresholdOf(site)
  return clusterWith((values) => secretSum(links, values, t), site)
}

function* clusterWith(sum: (values: F64) => Task, site: Site<LloydMemory, Options>): Task<Outcome> {
  const means = new SecretMeans(site, sum)
  yield* means.start()
  for (let goesOn = site.firstStep < site.maxSteps; goesOn && !means.hasConverged;) {
    const inertia = yield* means.move()
    goesOn = yield* site.step(inertia, () => means.saved)
  }
  site.evaluate(yield* means.inertia())
  return means.result
}

/** @throws {ConfigError} if a single share would be the secret, or if there are fewer workers than shares are needed */
function thresholdOf({ options, worldSize }: RoleShape<Options>): number {
  const t = options.threshold || Math.floor(worldSize / 2) + 1
  const least = Math.min(2, worldSize)
  if (t >= least && t <= worldSize) return t
  throw new ConfigError(`km-private: the threshold does not suit the number of workers — expected ${least} to ${worldSize}, got ${t}`)
}
