/** Predicts and scores the links in files. The driver reads the names, and the workers compute the features and the scores. */
import { basename } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { concatenate } from '../../base/memory/concatenate.ts'
import { present } from '../../base/present.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { cutRange } from '../../data/disk/lazy-tensor.ts'
import { excerpt } from '../../data/files/file-fault.ts'
import { Graph } from '../../data/graphs/graph.ts'
import { readNodes } from '../../data/graphs/read-nodes.ts'
import { type CodedNames, NameCodes } from '../../data/name-codes.ts'
import { rowsByQuery } from '../../data/rows/queries.ts'
import { type Cells, cellAt, listOfCells } from '../../data/tables/cells.ts'
import { plainPiece } from '../../data/tables/encoder.ts'
import type { FileReading } from '../predict/file-reading.ts'
import { type Encoded, type Encoding, encodeAnswers } from '../predict/jobs/encode-task.ts'
import { plainAnswers } from '../predict/jobs/plain-answers.ts'
import type { RowJob } from '../predict/jobs/row-job.ts'
import type { Source } from '../predict/jobs/sources.ts'
import type { Writing } from '../predict/jobs/write-answers.ts'
import type { OrderScores } from '../../estimators/trust/order-scores.ts'
import type { LinkPredictor } from '../../estimators/links/link-predictor.ts'
import { scoredPairs } from '../../estimators/links/link-rows.ts'
import { scoreLinks } from '../../estimators/links/score-links.ts'

const perBlock = { pairs: 4096, nodes: 32 } as const

const modelOf = ({ opened }: RowJob) => opened.model as LinkPredictor

async function nodesIn(job: RowJob, path: string, width: 1 | 2, { encoding, sheet, header }: FileReading): Promise<CodedNames> {
  const reading = { width, known: modelOf(job), ...present({ encoding, sheet, header: header === false ? false : undefined }) }
  const { nodes, assumed } = await readNodes(path, reading, present({ signal: job.context.signal }))
  for (const { text } of assumed) job.notes.say(text)
  return nodes
}

function otherNames(what: string, { nodes }: LinkPredictor, name: string): DataError {
  const expected = `nodes of the graph, such as ${excerpt(nodes[0])}`
  return new DataError(faultText(what, expected, excerpt(name), 'write the names as in training, and quote those with a comma'))
}

/** A block for the model, with the two nodes as kept columns. */
function pairBlock({ columns }: LinkPredictor, pairs: readonly (readonly string[])[]) {
  return {
    block: { rows: pairs.length, values: pairs.map((pair) => JSON.stringify(pair)) },
    side: columns.map((name, at) => ({ column: { name, type: 'text' as const }, cells: { values: pairs.map((pair) => pair[at]) } })),
  }
}

function pairSource(model: LinkPredictor, path: string, nodes: CodedNames): Source {
  const pairAt = (row: number): string[] => [cellAt(nodes, 2 * row), cellAt(nodes, 2 * row + 1)]
  const total = nodes.codes.length / 2
  return {
    path,
    *blocks({ onProgress }) {
      for (const { start, end } of cutRange({ start: 0, end: total }, perBlock.pairs)) {
        const pairs = Array.from({ length: end - start }, (_, row) => pairAt(start + row))
        yield pairBlock(model, pairs)
        onProgress?.({ phase: 'read', name: basename(path), done: end, total, unit: 'rows' })
      }
    },
  }
}

/** All candidates of a node are in one block. */
function candidateSource(model: LinkPredictor, path: string, { values: names }: CodedNames): Source {
  return {
    path,
    *blocks({ notes, onProgress }) {
      let numWithout = 0
      for (const { start, end } of cutRange({ start: 0, end: names.length }, perBlock.nodes)) {
        const lists = names.slice(start, end).map((name) => model.candidatesOf(name).map((other) => [name, other]))
        numWithout += lists.filter((pairs) => pairs.length === 0).length
        if (lists.some((pairs) => pairs.length > 0)) yield pairBlock(model, lists.flat())
        onProgress?.({ phase: 'read', name: basename(path), done: end, total: names.length, unit: 'rows' })
      }
      if (numWithout === names.length) throw otherNames(`predict: no link can be suggested for ${basename(path)}`, model, names[0])
      if (numWithout > 0) notes.say(`no link is suggested for ${counted(numWithout, 'node')}: unknown, or linked to all nodes nearby`)
    },
  }
}

/** Yields the score of each pair in the files. With `topLinks`, the files list nodes, and each node gets its best new links. */
export async function* linkAnswers(job: RowJob, files: readonly string[], how: Writing, encoding: Encoding): AsyncGenerator<Encoded> {
  const { topLinks } = how
  if (how.keep || how.keepAll || how.text !== undefined)
    throw new ConfigError('predict: a model of links reads and keeps only the two nodes (leave out keep and text)')
  const sources: Source[] = []
  for (const path of files)
    sources.push((topLinks ? candidateSource : pairSource)(modelOf(job), path, await nodesIn(job, path, topLinks ? 1 : 2, how)))
  if (!topLinks) return yield* job.answer(encodeAnswers, encoding, sources)
  let rows = 0
  for await (const encoded of job.answer(encodeAnswers, { ...encoding, form: undefined }, sources)) {
    const best = bestLinks(encoded.pieces[0].blocks![0], topLinks)
    rows += best[0].values.length
    job.rows = rows
    yield { ...encoded, pieces: [plainPiece([best])] }
  }
}

function bestLinks(block: readonly Cells[], top: number): Cells[] {
  const scores = block[2].values as ArrayLike<number>
  const rows = [...rowsByQuery(block[0].values).values()].flatMap((own) => own.sort((a, b) => scores[b] - scores[a]).slice(0, top))
  return block.map((cells) => ({ values: rows.map((row) => cellAt(cells, row)) }))
}

/** Scores the model on those edges of a file that it does not know. @throws {DataError} if there is none */
export async function scoreNewEdges(job: RowJob, path: string, reading: FileReading): Promise<OrderScores> {
  const model = modelOf(job)
  const known = model.graph.edges
  const numbering = new NameCodes()
  const listed = listOfCells([await nodesIn(job, path, 2, reading)]).map((name, at) => model.fullName(name, at % 2))
  for (const name of [...model.nodes, ...listed]) numbering.add(name)
  const { values: names, codes } = numbering.finish()
  const given = codes.subarray(model.nodes.length)
  const all = new Graph(names.length, concatenate(Int32Array, [known, given])).distinctEdges()
  const fresh = all.subarray(known.length)
  if (fresh.length === 0) throw new DataError(`evaluate: ${basename(path)} has no new edges — expected edges that the fit has not seen`)
  if (2 * given.filter((node) => node >= model.nodes.length).length > given.length)
    throw otherNames(`evaluate: most nodes of ${basename(path)} are unknown`, model, names[model.nodes.length])
  if (fresh.length < given.length)
    job.notes.say(`the scores leave out ${counted((given.length - fresh.length) / 2, 'row')} with a loop, or a known or repeated edge`)
  const scored = scoredPairs(new Graph(names.length, all), fresh, 1)
  const { values } = await plainAnswers(job, [pairSource(model, path, { values: names, codes: scored.pairs })])
  return scoreLinks(new Graph(names.length, known), names, scored, Float64Array.from(values))
}
