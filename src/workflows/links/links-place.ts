/** The stages of a fit that differ for new links. A classifier learns to tell hidden edges from random pairs. */
import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { Graph } from '../../data/graphs/graph.ts'
import { holdOut } from '../../estimators/model-selection/hold-out.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'
import { orderVerdict } from '../../estimators/trust/order-scores.ts'
import { untested } from '../../estimators/trust/verdict.ts'
import { rowsHere } from '../fit/rows-here.ts'
import type { RowPlace, WorkflowOptions } from '../fit/workflow.ts'
import { isEdgeList, LinkPredictor, linkScores } from '../../estimators/links/link-predictor.ts'
import { holdOutEdges, scoredPairs, trainingRows } from '../../estimators/links/link-rows.ts'
import { pairFeatures, pairTable } from '../../estimators/links/pair-features.ts'
import { scoreLinks } from '../../estimators/links/score-links.ts'

export function linksPlace(table: Dataset, options: WorkflowOptions): RowPlace {
  const { name, vocabulary: nodes = [], featureNames: columns } = table
  if (!isEdgeList(table) || !columns) throw new ConfigError(`links: ${name} is no list of edges — expected the result of data.readEdges`)
  const { seed = 1 } = options
  const rule = parseSplit(options.split, options.test)
  const whole = new Graph(nodes.length, table.features.values as Int32Array)
  const { rest, hidden } = holdOutEdges(whole, rule.share, seed)
  const train = trainingRows(name, rest, seed)
  const heldOut = hidden.length > 0 ? scoredPairs(whole, hidden, seed) : undefined
  return {
    ...rowsHere(train, options),
    table,
    divide() {
      const parts = { ...holdOut(train, { split: 'random', test: 0, seed }), rule }
      if (!heldOut) return parts
      // Without a second fit, the features of the whole graph are not needed. The copy shows that some edges were held out.
      const all = options.refit === false ? changeDataset(parts.train, {}) : trainingRows(name, whole, seed)
      return { ...parts, all, test: pairTable(name, pairFeatures(rest, heldOut.pairs), heldOut.labels) }
    },
    async judge({ parts }, { scored }) {
      const order = heldOut && scoreLinks(rest, nodes, heldOut, await linkScores(scored, parts.test!))
      const verdict = order ? orderVerdict(order, []) : untested('Score it on new edges with tutti evaluate.')
      return { order, verdict, warnings: [], importances: [] }
    },
    complete: (classifier, part) => new LinkPredictor(classifier, (part === 'all' ? whole : rest).edges, nodes, columns),
  }
}
