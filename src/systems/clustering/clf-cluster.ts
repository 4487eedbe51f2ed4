import { ConfigError } from '../../base/errors.ts'
import { cutDendrogram } from './parts/dendrogram.ts'
import { classOf, silhouetteOf, treeClustersState } from './parts/tree-clusters.ts'
import { rowsAs } from '../shared/float-rows.ts'
import { type ClassMemory, layOutClasses, openClasses } from '../trees/parts/class-site.ts'
import { decodeTrees, encodeTree, type Tree } from '../trees/parts/tree.ts'
import type { Values } from '../trees/parts/value-kind.ts'
import type { F64, I32 } from '../../base/memory/dtype.ts'
import { defineRecord, type RecordOf } from '../../engine/roles/records.ts'
import type { Site, State } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { averageLinkage } from './hac-chain.ts'
import { clusteringSystem } from './parts/clustering-system.ts'

/** A database with its tree. `name` is its value in the column that names the databases. */
const databaseFields = { name: 'float64', rows: 'int32', tree: 'uint8[]' } as const
const localTrees = defineRecord('local', { databases: [databaseFields] })

type Database = RecordOf<typeof databaseFields>

/** Every row is compared for all pairs of databases, so their number is limited. */
const mostDatabases = 200

/** With a lower silhouette, the trees differ only at random. */
const leastSilhouette = 0.5

/**
 * Use this system if your rows come from several databases, such as shops or hospitals, that may follow different rules. It finds the
 * databases that are alike, and combines only their classifiers. The workers exchange no rows.
 *
 *   step 1   h_i ← tree on the rows of database i;  {h_1 … h_M} to all                     all-gather of trees
 *   step 2   d(i, j) ← fraction of the rows of all other databases with h_i(x) ≠ h_j(x)    one sum of M(M−1)/2 counts
 *            clusters ← average linkage on d, cut where the silhouette is highest          on every worker
 *   H_i(x) = majority vote of the cluster of database i
 */
export const clfCluster = defineRoleSystem({
  ...clusteringSystem,
  id: 'clf-cluster',
  title: 'Clustering of distributed classifiers',
  learns: 'tree-clusters',
  module: import.meta.url,
  summary: 'Each database trains a tree. Trees that rarely disagree form a cluster, which predicts by majority vote.',
  reference: {
    authors: 'Tsoumakas, Angelis, Vlahavas',
    title: 'Clustering classifiers for knowledge discovery from physically distributed databases',
    venue: 'Data & Knowledge Engineering 49',
    year: 2004,
  },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the silhouette of the best cut into at least two clusters',
  bytesPerStep:
    '(p−1)(4 + S) + 4M(M−1)(p−1)/p in both steps together, for M databases and on average S bytes of trees per worker (16 more for each tree)',
  workloads: ['classifiers/concepts'],
  deviations: [
    'The formulas are our reading of the abstract. Two trees are compared only on rows that neither was trained on, so there must be at least three databases.',
    `The silhouette chooses the number of clusters. If it is below ${leastSilhouette}, all databases form one cluster.`,
    `A worker may own several databases. The values in one column of the rows name them, and there can be at most ${mostDatabases}.`,
  ],
  tuning:
    'Deep trees of small databases disagree at random, which hides the clusters. If the silhouette is low, lower `depth`, or set `k`. ' +
    'If you change `column`, also pass the partition `byGroup` with that column.',
  partition: { kind: 'byGroup', column: 0 },
  replicated: true,
  takesMissing: true,
  options: {
    column: option.integer({ default: 0, min: 0, doc: 'number of the column that names the database of a row' }),
    depth: option.integer({ default: 5, min: 1, max: 30, doc: 'maximum depth of a tree' }),
    k: option.integer({ default: 0, min: 0, doc: 'number of clusters; 0: choose it by the silhouette' }),
  },
  metric: { name: 'silhouette', better: 'higher' },
  layOut(shape, allocate): ClassMemory {
    const { column } = shape.options
    if (column >= shape.width) throw new ConfigError(`clf-cluster: there is no column ${column} — expected 0 to ${shape.width - 1}`)
    return layOutClasses(shape, allocate)
  },
  roles: {
    *site(site) {
      if (site.firstStep > 1) return { state: site.resumed as State }
      const { data, range, width: d } = site
      const { column, depth, k } = site.options
      const x = rowsAs<Values>(data.features instanceof Float32Array ? Float32Array : Float64Array, data, range.start, range.end)
      const own = rowsByName(x, d, column)

      let all = localTrees.fromState(site.resumed)[0]?.databases
      if (all === undefined) {
        const gathered = yield* site.gather(localTrees.encode({ databases: growTrees(site, own, depth) }))
        all = gathered.flatMap((bytes) => localTrees.decode(bytes).databases).sort(byName)
        requireDatabases(all, column, k)
        if (!(yield* site.step(0, localTrees.toState([{ databases: all }]), 'later'))) return {}
      }
      if (site.maxSteps < 2) return {}
      const databases = Float64Array.from(all, ({ name }) => name)
      const trees = all.flatMap(({ tree }) => decodeTrees(tree))
      const M = trees.length

      const counts = new Int32Array((M * (M - 1)) / 2)
      for (const [owner, name] of databases.entries()) countDisagreements(trees, owner, x, d, own.get(name) ?? [], counts)
      yield* site.sum(counts)
      const distances = new Float64Array(M * M)
      for (let i = 1, pair = 0; i < M; i++)
        for (let j = 0; j < i; j++) distances[i * M + j] = distances[j * M + i] = counts[pair++] / (site.rows - all[i].rows - all[j].rows)

      const { children } = averageLinkage(M, (i, j) => distances[i * M + j])
      const best = bestCut(children, distances, k)
      const clusters = k === 1 || (k === 0 && best.silhouette < leastSilhouette) ? new Int32Array(M) : best.clusters
      const state = treeClustersState({ column, databases, trees, clusters, distances })
      yield* site.step(best.silhouette, state)
      return { state }
    },
  },
})

function growTrees(site: Site<ClassMemory>, own: ReadonlyMap<number, readonly number[]>, depth: number): Database[] {
  const grow = openClasses(site)
  const { weights } = site.memory.growth
  return Array.from(own, ([name, rows]) => {
    weights.fill(0)
    for (const row of rows) weights[row] = 1
    return { name, rows: rows.length, tree: encodeTree(grow(depth)) }
  })
}

/** The rows with a missing name form the last database. */
const byName = (a: Database, b: Database): number => a.name - b.name || Number(Number.isNaN(a.name)) - Number(Number.isNaN(b.name))

/** The rows of each value in a column. It fails early, because a column of ids would fill the memory. */
function rowsByName(x: Values, d: number, column: number): Map<number, number[]> {
  const rows = new Map<number, number[]>()
  for (let row = 0; row * d < x.length; row++) {
    const name = x[row * d + column]
    if (!rows.has(name)) rows.set(name, [])
    rows.get(name)?.push(row)
    if (rows.size > mostDatabases) throw wrongCount(column, 'more')
  }
  return rows
}

function wrongCount(column: number, got: number | string): ConfigError {
  return new ConfigError(
    `clf-cluster: column ${column} does not name the databases — expected 3 to ${mostDatabases} different values, got ${got} (choose the column that says where a row comes from)`,
  )
}

function requireDatabases(all: readonly Database[], column: number, k: number): void {
  const { size } = new Set(all.map(({ name }) => name))
  if (size < 3 || size > mostDatabases) throw wrongCount(column, size)
  if (size < all.length)
    throw new ConfigError(`clf-cluster: a database has rows on several workers — expected the partition byGroup with column ${column}`)
  if (k > size) throw new ConfigError(`clf-cluster: too many clusters — expected at most ${size}, the number of databases, got ${k}`)
}

/** Adds the rows of database `owner` on which two other trees disagree to `counts`, which has the pairs (1, 0), (2, 0), (2, 1), … */
function countDisagreements(trees: readonly Tree[], owner: number, x: Values, d: number, rows: readonly number[], counts: I32): void {
  const classes = new Int32Array(trees.length)
  for (const row of rows)
    for (let i = 0, pair = 0; i < trees.length; pair += i++) {
      classes[i] = classOf(trees[i], x, row * d)
      for (let j = 0; j < i && i !== owner; j++) if (classes[i] !== classes[j] && j !== owner) counts[pair + j]++
    }
}

/** The cut into k clusters, or for k < 2 the cut into 2 to M − 1 clusters with the highest silhouette. */
function bestCut(children: I32, distances: F64, k: number): { readonly clusters: I32; readonly silhouette: number } {
  const counts = k >= 2 ? [k] : Array.from({ length: children.length / 2 - 1 }, (_, i) => 2 + i)
  return counts
    .map((count) => cutDendrogram(children, count))
    .map((clusters) => ({ clusters, silhouette: silhouetteOf(distances, clusters) }))
    .reduce((best, cut) => (cut.silhouette > best.silhouette ? cut : best))
}
