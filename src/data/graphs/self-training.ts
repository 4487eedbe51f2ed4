/**
 * Guesses the classes of nodes from few known ones. A ridge regression learns from those, and then also from its surest guesses.
 * @see Li et al., Deeper insights into graph convolutional networks for semi-supervised learning, AAAI 2018
 */
import { solvePositive } from '../../base/solve-positive.ts'
import { upTo } from '../../base/up-to.ts'
import { addScaled, type NodeValues, rowOf, zerosFor } from './node-values.ts'
import { productsOf, transposed } from './condensed-columns.ts'

/** In each round, this share of the guesses of every class counts as known. */
const trustedShares = [0.1, 0.3, 0.6]
const penaltyPerRow = 0.01
/** The guesses come from at most this many nodes, so that the work stays small in a large graph. */
const mostGuesses = 4000

interface Example {
  readonly node: number
  readonly label: number
  readonly weight: number
}

/** The weights of each class. The product of a node's row with them is its score. @param labels - −1 for an unknown class */
export function selfTrained(rows: NodeValues, labels: Int32Array, classes: number): NodeValues {
  const nodes = upTo(labels.length)
  const known = nodes.filter((node) => labels[node] >= 0).map((node) => ({ node, label: labels[node], weight: 1 }))
  const step = Math.ceil(labels.length / mostGuesses)
  const unknown = nodes.filter((node) => labels[node] < 0).filter((_, at) => at % step === 0)
  let weights = ridge(rows, known, classes)
  if (unknown.length === 0) return weights
  const candidates = rowsAt(rows, unknown)
  for (const share of trustedShares) {
    const guessed = surestGuesses(productsOf(candidates, weights), unknown, share)
    // The known nodes together keep at least half the weight of the guessed ones.
    const weight = Math.max(1, guessed.length / known.length / 2)
    weights = ridge(rows, [...known.map((example) => ({ ...example, weight })), ...guessed], classes)
  }
  return weights
}

function rowsAt(rows: NodeValues, nodes: readonly number[], factorOf = (_: number) => 1): NodeValues {
  const some = zerosFor(nodes.length, rows.width)
  for (const [at, node] of nodes.entries()) addScaled(rowOf(some, at), rowOf(rows, node), factorOf(at))
  return some
}

function surestGuesses(scores: NodeValues, nodes: readonly number[], share: number): Example[] {
  const guesses = nodes.map((node, at) => {
    const own = rowOf(scores, at)
    const [second, best] = own.toSorted().subarray(-2)
    return { node, label: own.indexOf(best), weight: 1, lead: best - second }
  })
  const ofClasses = [...Map.groupBy(guesses, ({ label }) => label).values()]
  return ofClasses.flatMap((some) => some.sort((a, b) => b.lead - a.lead).slice(0, share * some.length))
}

function ridge(rows: NodeValues, examples: readonly Example[], classes: number): NodeValues {
  const { width } = rows
  const sums = zerosFor(classes, width)
  if (examples.length === 0) return sums
  const sumOfAll = new Float32Array(width)
  const sizes = new Float64Array(classes)
  for (const { node, label, weight } of examples) {
    addScaled(rowOf(sums, label), rowOf(rows, node), weight)
    addScaled(sumOfAll, rowOf(rows, node), weight)
    sizes[label] += weight
  }
  const total = sizes.reduce((sum, size) => sum + size)
  for (const [label, size] of sizes.entries()) addScaled(rowOf(sums, label), sumOfAll, -size / total)

  const nodes = examples.map(({ node }) => node)
  const columns = transposed(rowsAt(rows, nodes, (at) => Math.sqrt(examples[at].weight)))
  const gram = Float64Array.from(productsOf(columns, columns).values)
  for (const at of upTo(width)) gram[at * width + at] += penaltyPerRow * total
  const weights = upTo(classes).map((label) => Float64Array.from(rowOf(sums, label)))
  solvePositive(gram, width, weights, Number.EPSILON)
  return { width, values: Float32Array.from(weights.flatMap((own) => [...own])) }
}
