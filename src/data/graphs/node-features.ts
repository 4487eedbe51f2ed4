/**
 * Describes each node by its surroundings, so that a plain network can classify it. No step of training then needs the graph.
 * @see Frasca et al., SIGN: scalable inception graph neural networks, 2020
 */
import { type Rng, rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { Graph } from './graph.ts'
import { neighbourMeans, type NodeValues, rowOf, zerosFor } from './node-values.ts'
import { selfTrained } from './self-training.ts'
import { condensedColumns, productsOf } from './condensed-columns.ts'

/** Which features the nodes get. */
export interface FeaturePlan {
  readonly classes: number
  /** The number of values that stand for a class. */
  readonly codeWidth: number
  /** Whether the features begin with a score for each class, from {@link selfTrained}. */
  readonly hasScores: boolean
  /** The number of values of each node. */
  readonly width: number
}

/** The class of each node, or −1. */
export interface NodeLabels {
  readonly train: Int32Array
  readonly test: Int32Array | undefined
}

export interface NodeFeatures extends NodeValues {
  /** Whether the scores find the classes of the training nodes at least as well as the shares do. */
  readonly areScoresBest: boolean
}

const trainingFolds = 10
/** Label propagation has this many rounds, which keep the known labels. Later rounds only smooth the result. */
const clampedRounds = 10
/** The rounds whose results become features. */
const keptRounds = [1, 10, 11, 13]
/** More classes share this many places, so that the work does not grow with their number. Each class then marks a few of them. */
const codes = { mostWidth: 64, marks: 4 } as const
/** From more known nodes of each class, the network learns the columns as well by itself. */
export const fewPerClass = 200

/** @param isBasic - Gives each class its own place, and no score */
export function planFeatures(classes: number, columns: number, numKnown: number, isBasic: boolean): FeaturePlan {
  const codeWidth = isBasic ? classes : Math.min(classes, codes.mostWidth)
  const hasScores = !isBasic && columns > 0 && codeWidth === classes && numKnown <= fewPerClass * classes
  return { classes, codeWidth, hasScores, width: (hasScores ? classes : 0) + keptRounds.length * codeWidth + 1 + 3 * columns }
}

/** The scores of each node, the roots of the shares of the classes around it, its degree, its columns, and their means over one and two edges. */
export function nodeFeatures(graph: Graph, labels: NodeLabels, own: NodeValues, plan: FeaturePlan, seed: number): NodeFeatures {
  const random = rng(seed)
  const folds = foldsOf(labels, random)
  const degrees = { width: 1, values: Float32Array.from(labels.train, (_, node) => Math.log1p(graph.degree(node)) / 4) }
  const near = neighbourMeans(graph, own)
  const shares = classShares(graph, folds, classCodes(plan, random))
  const forms = plan.hasScores ? condensedColumns(graph, own, random) : []
  const hits = (scores: NodeValues): number => countHits(scores, labels.train)
  const allScores = forms.map((rows) => classScores(rows, folds, plan.classes))
  const scores = allScores.toSorted((a, b) => hits(b) - hits(a)).slice(0, 1)
  const parts = [...scores, ...shares, degrees, own, near, neighbourMeans(graph, near)]
  const features = zerosFor(graph.numNodes, plan.width)
  for (let node = 0, at = 0; node < graph.numNodes; node++)
    for (const part of parts) {
      features.values.set(rowOf(part, node), at)
      at += part.width
    }
  return { ...features, areScoresBest: scores.some((best) => hits(best) >= hits(shares.at(-1)!)) }
}

/** The number of nodes whose class has their highest value. */
function countHits(scores: NodeValues, labels: Int32Array): number {
  return labels.filter((label, node) => label >= 0 && rowOf(scores, node).indexOf(Math.max(...rowOf(scores, node))) === label).length
}

/** Some nodes, and the labels that their features may depend on. */
interface Fold {
  readonly nodes: readonly number[]
  readonly known: Int32Array
}

/**
 * A label would return to its own node after two edges, so a training node does not see the labels of its fold.
 * The held-out labels reach only the nodes without a class, which are neither trained on nor scored.
 */
function foldsOf({ train, test }: NodeLabels, random: Rng): Fold[] {
  const [heldOut, unlabelled] = [trainingFolds, trainingFolds + 1]
  const foldOf = train.map((label, node) => (label >= 0 ? random.integer(trainingFolds) : test && test[node] >= 0 ? heldOut : unlabelled))
  const all = train.map((label, node) => Math.max(label, test?.[node] ?? -1))
  return Array.from(
    Map.groupBy(upTo(train.length), (node) => foldOf[node]),
    ([fold, nodes]) => ({ nodes, known: fold === unlabelled ? all : train.map((label, node) => (foldOf[node] === fold ? -1 : label)) }),
  )
}

function classScores(rows: NodeValues, folds: readonly Fold[], classes: number): NodeValues {
  const scores = zerosFor(rows.values.length / rows.width, classes)
  for (const { nodes, known } of folds) {
    const all = productsOf(rows, selfTrained(rows, known, classes))
    for (const node of nodes) rowOf(scores, node).set(rowOf(all, node))
  }
  return scores
}

/** One row for each class. */
function classCodes({ classes, codeWidth }: FeaturePlan, random: Rng): NodeValues {
  const table = zerosFor(classes, codeWidth)
  for (const label of upTo(classes)) {
    const places = codeWidth === classes ? [label] : upTo(codes.marks).map(() => random.integer(codeWidth))
    for (const place of places) rowOf(table, label)[place] = 1
  }
  return table
}

function classShares(graph: Graph, folds: readonly Fold[], table: NodeValues): NodeValues[] {
  const results = keptRounds.map(() => zerosFor(graph.numNodes, table.width))
  for (const { nodes, known } of folds) {
    const isHidden = (node: number): boolean => known[node] < 0
    const shown = upTo(known.length).filter((node) => !isHidden(node))
    let shares = zerosFor(graph.numNodes, table.width)
    for (let round = 1; round <= keptRounds.at(-1)!; round++) {
      if (round <= clampedRounds) for (const node of shown) rowOf(shares, node).set(rowOf(table, known[node]))
      shares = neighbourMeans(graph, shares, round < clampedRounds ? isHidden : undefined)
      const result = results[keptRounds.indexOf(round)]
      if (result) for (const node of nodes) rowOf(result, node).set(rowOf(shares, node).map(Math.sqrt))
    }
  }
  return results
}
