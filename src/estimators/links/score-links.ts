import { counted, formatCount } from '../../base/text/format.ts'
import type { Graph } from '../../data/graphs/graph.ts'
import { averagePrecisionScore, rocAucScore } from '../../data/metrics/ranking.ts'
import { certaintyOf, type OrderScores, scoreDigits, varianceOfMean } from '../trust/order-scores.ts'
import type { LabelledPairs } from './link-rows.ts'

const shownPairs = 5

/** @param graph - The edges that the model knows @param nodes - The name of each node */
export function scoreLinks(graph: Graph, nodes: readonly string[], { pairs, labels }: LabelledPairs, scores: Float64Array): OrderScores {
  const nodesOf = (row: number): number[] => [pairs[2 * row], pairs[2 * row + 1]]
  const common = scores.map((_, row) => {
    const [low, high] = nodesOf(row).sort((a, b) => graph.degree(a) - graph.degree(b))
    return graph.neighbours(low).filter((node) => graph.has(high, node)).length
  })
  const metrics = [
    { id: 'rocAuc', name: 'ROC AUC', score: rocAucScore },
    { id: 'averagePrecision', name: 'Average precision', score: averagePrecisionScore },
  ].map(({ id, name, score }) => ({ id, name, value: score(labels, scores), baseline: score(labels, common) }))
  const bestFirst = [...labels.keys()].sort((a, b) => scores[b] - scores[a])
  const [others, edges] = [0, 1].map((label) => bestFirst.filter((row) => labels[row] === label))
  const [own, ofBaseline] = [placements(labels, scores), placements(labels, common)]
  const varianceOf = (valueAt: (row: number) => number): number => varianceOfMean(edges.map(valueAt)) + varianceOfMean(others.map(valueAt))
  const [variance, ofLead] = [varianceOf((row) => own[row]), varianceOf((row) => own[row] - ofBaseline[row])]
  const example = (title: string, caption: string, rows: readonly number[]) => ({
    title,
    caption,
    titles: ['Node', 'Other node', 'Common neighbours', 'Score'],
    rows: rows
      .slice(0, shownPairs)
      .map((row) => [...nodesOf(row).map((node) => nodes[node]), formatCount(common[row]), scoreDigits(scores[row])]),
  })
  const numUnknown = edges.filter((row) => nodesOf(row).some((node) => graph.degree(node) === 0)).length
  const method = [
    `The scores compare ${counted(edges.length, 'new edge')} with ${counted(others.length, 'random pair')} without an edge.`,
    numUnknown > 0 && `They include ${counted(numUnknown, 'edge')} at a node without a known edge.`,
    'ROC AUC is the chance that an edge gets a higher score than such a pair. Among all pairs, the precision is far lower.',
  ]
  return {
    task: 'links',
    metrics,
    baseline: 'counting common neighbours',
    rows: labels.length,
    size: edges.length,
    unit: 'edges',
    ...certaintyOf(metrics[0], variance, ofLead),
    method: method.filter(Boolean).join(' '),
    examples: [
      example('Found links', 'These new edges have the highest scores.', edges),
      example('Missed links', 'These new edges have the lowest scores.', edges.slice(shownPairs).reverse()),
      example('Likely pairs without an edge', 'These random pairs have the highest scores.', others),
    ],
  }
}

/**
 * For each row, the share of the other class that has a lower score. Ties count half.
 * @see DeLong, DeLong and Clarke-Pearson, Comparing the areas under two or more correlated ROC curves, Biometrics 44, 1988
 */
function placements(labels: Int32Array, scores: Float64Array): Float64Array {
  const order = [...labels.keys()].sort((a, b) => scores[a] - scores[b])
  const below = new Float64Array(order.length)
  const seen = [0, 0]
  for (let start = 0, end = 0; start < order.length; start = end) {
    const before = [...seen]
    do seen[labels[order[end++]]]++
    while (end < order.length && scores[order[end]] === scores[order[start]])
    for (const row of order.slice(start, end)) below[row] = (before[1 - labels[row]] + seen[1 - labels[row]]) / 2
  }
  return below.map((count, row) => count / seen[1 - labels[row]])
}
