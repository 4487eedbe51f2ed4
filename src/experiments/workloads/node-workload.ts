/**
 * The workload for the classes of a graph's nodes. The network has the features of all nodes as a frozen table, and its preprocessing
 * turns the name of a node into its row there. So it is an ordinary model of a table with one column.
 */
import { ConfigError, DataError } from '../../base/errors.ts'
import { requireMemory } from '../../base/memory/machine.ts'
import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import { note } from '../../base/warn.ts'
import type { Dataset } from '../../data/dataset.ts'
import { Graph } from '../../data/graphs/graph.ts'
import { fewPerClass, type NodeFeatures, nodeFeatures, planFeatures } from '../../data/graphs/node-features.ts'
import type { NodeValues } from '../../data/graphs/node-values.ts'
import { listedFeatures } from '../../data/graphs/listed-features.ts'
import { nodeName } from '../../data/graphs/read-nodes.ts'
import { changeDataset, makeDataset } from '../../data/make-dataset.ts'
import { automaticPreparation } from '../../data/preprocessing/automatic.ts'
import { OrdinalEncoder } from '../../data/preprocessing/ordinal-encoder.ts'
import { withoutColumn } from '../../data/rows/without-column.ts'
import { widthOf } from '../../data/sparse.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { add, dense, dropout, embedding, flatten, relu, scale, slice } from '../../nn/layers/index.ts'
import { model } from '../../nn/model.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { hiddenUnitsOf, ownDefaults } from './own-defaults.ts'
import { ownWorkload } from './own-workload.ts'
import { requireTarget, withTestShare } from './table-workload.ts'
import type { OwnWorkload, WorkloadOptions } from './workload.ts'
import { type RowRules, usualRowRules } from '../../data/row-rules.ts'

const defaults = ownDefaults.nodes
/** A row has the number of its node as float32. */
const mostNodes = 2 ** 24 - 1
/** The scores estimate shares. This factor turns them into logits. */
const logitsPerScore = 10

/** The column with the names of the nodes. @throws {ConfigError} if the user has named one that does not exist */
export function nodeColumnOf(names: readonly string[], asked: string | undefined): string | undefined {
  if (asked === undefined) return names.find((name) => /^(node[ _]?)?id$|^node$/i.test(name)) ?? names[0]
  if (names.includes(asked)) return asked
  throw new ConfigError(faultText('run: the table has no such column of nodes', `one of ${listed(names)}`, asked, 'check --nodes'))
}

interface NodeOptions extends WorkloadOptions {
  readonly model: unknown
  readonly nodes?: string | undefined
  /** Those of a resumed run (default: the usual ones). */
  readonly rowRules?: RowRules
}

/** @param edges - The result of `readEdges` @param id - The name in the record */
export function nodeWorkload(
  table: Dataset,
  edges: Dataset,
  id: string,
  { seed = 1, system, rowRules: rules = usualRowRules, model: layers, nodes: asked }: NodeOptions,
): { readonly workload: OwnWorkload; readonly data: Dataset } {
  const hidden = typeof layers === 'string' ? hiddenUnitsOf(layers) : undefined
  if (!hidden) throw new ConfigError(`run: the model does not apply to a graph — expected hidden layer sizes, such as ${defaults.model}`)
  requireTarget(table)
  const { classes, name, targetName, featureNames = [] } = table
  const column = nodeColumnOf(featureNames, asked)
  if (!classes || column === undefined)
    throw new ConfigError(`run: ${name} is no table of nodes — expected a header, a column of names, and a target with classes`)
  if (!rules.isLenient) requireKnownClasses(table)
  const divided = withTestShare(table, seed)
  const sets = divided.test ? [divided, divided.test] : [divided]
  const { names, nodesOfSets } = numberNodes(sets, featureNames.indexOf(column), edges)
  const [labels, testLabels] = labelsOf(sets, nodesOfSets, names.length + 1)
  // The last node has no edges, and stands for all unknown ones.
  const graph = new Graph(names.length + 1, edges.features.values as Int32Array)
  const prepared = preparedColumns(sets, featureNames.indexOf(column), rules)
  const numKnown = labels!.filter((label) => label >= 0).length
  const plan = planFeatures(classes.length, prepared[0] ? widthOf(prepared[0]) : 0, numKnown, rules.hasBasicNodeFeatures)
  requireMemory(3 * 4 * graph.numNodes * plan.width, `the features of ${counted(names.length, 'node')}`, undefined, 'ignore some columns')
  const features = nodeFeatures(graph, { train: labels!, test: testLabels }, ownColumns(prepared, nodesOfSets, graph.numNodes), plan, seed)

  function rowsOf(of: Int32Array, test?: Dataset): Dataset | undefined {
    const nodes = upTo(names.length).filter((node) => of[node]! >= 0)
    if (nodes.length === 0) return undefined
    return makeDataset({
      ...{ name, targetName, classes, test, featureNames: [column!], categories: [names] },
      features: { dtype: 'float32', shape: [nodes.length, 1], values: Float32Array.from(nodes) },
      target: { dtype: 'int32', shape: [nodes.length], values: Int32Array.from(nodes, (node) => of[node]!) },
    })
  }
  const data = rowsOf(labels!, testLabels && rowsOf(testLabels))!
  const prepare = new OrdinalEncoder({ categories: [names], unknownValue: names.length, encodedMissingValue: names.length })
  const network = nodeNetwork(features, hidden, classes.length, numKnown)
  const { learningRate, weightDecay, batchRows, steps, epochs } = defaults
  const globalBatchSize = Math.min(batchRows, data.rows)
  const workload = ownWorkload(id, table, system, {
    model: () => network,
    recipe: {
      optimizer: optim.adamW({ learningRate, weightDecay }),
      schedule: schedule.cosine(),
      globalBatchSize,
      prepare: prepare.fit(rowsOf(new Int32Array(names.length))!),
    },
    epochs: Math.min(epochs.most, Math.max(epochs.least, Math.ceil((steps * globalBatchSize) / data.rows))),
    evaluations: 10,
  })
  return { workload, data }
}

/** Many graphs mark their unlabelled nodes with a word, or with −1. That would become the answer for nearly all nodes. */
function requireKnownClasses({ classes = [], target, targetName }: Dataset): void {
  const isMostCommon = (label: number): boolean => 2 * target!.values.filter((each) => each === label).length > target!.values.length
  const mark = classes.find((name, label) => /^(unknown|unlabell?ed)$/i.test(name) || (Number(name) === -1 && isMostCommon(label)))
  if (mark === undefined || classes.length < 3) return
  const fix = `if such nodes have no class, add --missing-values=${mark}; otherwise rename it`
  throw new DataError(faultText(`run: ${targetName} has the class ${mark}`, 'an empty cell for a node without a class', mark, fix))
}

/** The nodes of the edges keep their numbers, and those that only the table has follow them. */
function numberNodes(sets: readonly Dataset[], place: number, { vocabulary, features }: Dataset) {
  if (!vocabulary || features.shape[1] !== 2)
    throw new ConfigError('run: edges is no list of edges — expected the result of data.readEdges')
  const numbers = new Map(vocabulary.map((name, node) => [name, node]))
  const nodesOfSets = sets.map((set) =>
    upTo(set.rows).map((row) => {
      const cell = set.features.values[row * widthOf(set) + place]!
      if (Number.isNaN(cell)) throw new DataError(`run: a row of ${set.name} names no node — expected one in every row (remove that row)`)
      const name = nodeName(set.categories?.[place]?.[cell] ?? String(cell))
      if (!numbers.has(name)) numbers.set(name, numbers.size)
      return numbers.get(name)!
    }),
  )
  const names = [...numbers.keys()]
  const column = sets[0]!.featureNames![place]
  const alone = names.slice(vocabulary.length)
  if (nodesOfSets.flat().every((node) => node >= vocabulary.length)) {
    const fix = sets[0]!.categories?.[place]
      ? 'write them alike, or name their column with --nodes'
      : `read the table with keys: ['${column}']`
    const [expected, got] = [vocabulary, alone].map((some) => listed(some.slice(0, 3)))
    throw new DataError(faultText('run: no node of the table has an edge', `names such as ${expected}`, got!, fix))
  }
  if (names.length > mostNodes)
    throw new DataError(faultText('run: the graph is too large', `at most ${mostNodes} nodes`, names.length, 'use a part'))
  const [rows, distinct] = [nodesOfSets.flat().length, new Set(nodesOfSets.flat()).size]
  if (rows > 3 * distinct) {
    const [what, got] = [`run: the column ${column} does not name the nodes`, `${distinct} names in ${rows} rows`]
    throw new DataError(faultText(what, 'one row for each node', got, 'name their column with --nodes, and do not ignore it'))
  }
  if (alone.length > 0) note(shownText(`the table has ${counted(alone.length, 'node')} without an edge, such as ${alone[0]}`))
  return { names, nodesOfSets }
}

/** For each set: the class of every node, or −1. A repeated node counts once, so that it cannot be both trained on and scored. */
function labelsOf(sets: readonly Dataset[], nodesOfSets: readonly number[][], numNodes: number): Int32Array[] {
  const isTaken = new Uint8Array(numNodes)
  let repeats = 0
  const all = sets.map(({ target }, at) => {
    const labels = new Int32Array(numNodes).fill(-1)
    for (const [row, node] of nodesOfSets[at]!.entries()) {
      if (target!.values[row]! < 0) continue
      if (isTaken[node]) repeats++
      else labels[node] = target!.values[row]!
      isTaken[node] = 1
    }
    return labels
  })
  if (repeats > 0) note(`left out ${counted(repeats, 'row')} with a repeated node`)
  return all
}

/** The other columns of the table, after the automatic preprocessing. */
function preparedColumns(sets: readonly Dataset[], place: number, rules: RowRules): Dataset[] {
  // An encoding of the target would carry the label of a node to its neighbours and back.
  const given =
    widthOf(sets[0]!) > 1
      ? sets.map((set) => changeDataset(withoutColumn(set, place), { target: undefined, classes: undefined, test: undefined }))
      : []
  const tables = (given[0] && !rules.hasBasicNodeFeatures && listedFeatures(given)) || given
  const preparation = tables[0] && automaticPreparation(tables[0], 'scaled', undefined, null, rules).fit(tables[0])
  return tables.map((rows) => preparation!.transform(rows))
}

/** A node without a row has zeros. */
function ownColumns(prepared: readonly Dataset[], nodesOfSets: readonly number[][], numNodes: number): NodeValues {
  const width = prepared[0] ? widthOf(prepared[0]) : 0
  const values = new Float32Array(numNodes * width)
  for (const [at, { features }] of prepared.entries()) {
    const cells = features.values
    for (const [row, node] of nodesOfSets[at]!.entries()) values.set(cells.subarray(row * width, (row + 1) * width), node * width)
  }
  // Together, the columns get the size of the shares of classes, so that many columns do not drown those.
  const scale = Math.sqrt(numNodes / (values.reduce((sum, value) => sum + value * value, 0) || 1))
  return { width, values: values.map((value) => scale * value) }
}

function nodeNetwork(
  { width, values, areScoresBest }: NodeFeatures,
  hidden: readonly number[],
  classes: number,
  numKnown: number,
): TrainedModel {
  const network = model('node-classifier', { node: [1] }, ({ node }) => {
    const features = flatten(embedding(node.builder.add('toInt', [node], {}), values.length / width, width, { name: 'nodes' }))
    const last = hidden.reduce((h, units) => dropout(relu(dense(h, units)), defaults.dropout), features)
    const logits = dense(last, classes, { name: 'head' })
    if (!areScoresBest) return logits
    // The network would learn few nodes by heart, so they allow only small corrections of the scores.
    const correction = (numKnown / (fewPerClass * classes)) ** 2
    return add(scale(slice(features, 1, 0, classes), logitsPerScore), scale(logits, correction))
  })
  return new TrainedModel(network, { 'nodes.weight': values }).freeze('nodes.weight')
}
