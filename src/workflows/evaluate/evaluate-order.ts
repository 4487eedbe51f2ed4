/** `tutti evaluate` for a ranking, and for new links. */
import { basename } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { requireWritable } from '../../base/files/replace-file.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { GrowableArray } from '../../data/growable-array.ts'
import { plainAnswers } from '../predict/jobs/plain-answers.ts'
import type { RowJob } from '../predict/jobs/row-job.ts'
import { TruthReader } from '../predict/jobs/truth-task.ts'
import { type Opened, rankerOf } from '../predict/open-answerer.ts'
import { readQueries, skippingQueries } from '../ranking/rank-files.ts'
import { scoreRanking } from '../../estimators/ranking/score-ranking.ts'
import { type OrderScores, orderTitle, orderVerdict } from '../../estimators/trust/order-scores.ts'
import { readProfile } from '../../estimators/trust/profile.ts'
import { printNotes } from '../predict/print-notes.ts'
import { showJob } from '../predict/show-job.ts'
import { seenRowsVerdict } from './judge-file.ts'
import { readTruth } from './read-truth.ts'
import { scoreNewEdges } from '../links/link-files.ts'
import { refuseForLinks } from '../predict/model-flags.ts'
import { deviceOf } from '../../nn/device-choice.ts'
import type { Caller } from '../caller.ts'
import { type EvaluateFlags, type Evaluation, evaluationOf } from './evaluation.ts'

type Paths = Readonly<Record<'from' | 'file' | 'report', string>>

export async function evaluateOrder(opened: Opened, paths: Paths, flags: EvaluateFlags, caller: Caller): Promise<Evaluation> {
  const { from, file, report } = paths
  const { output } = caller
  const hasLinks = opened.kind === 'links'
  if (hasLinks) refuseForLinks(flags.typed)
  if (flags.weight !== undefined) throw new ConfigError('evaluate: --weight does not apply to the scores of an order (leave the flag out)')
  requireWritable(report)
  const asked = { network: deviceOf(flags) }
  using stop = caller.interrupts()
  const { order, job } = await showJob(opened, asked, { command: 'evaluate', flags, output, stop }, async (own) => ({
    job: own,
    order: await (hasLinks ? scoreNewEdges : scoreQueries)(own, file, flags),
  }))
  const said = printNotes(job.notes, opened.answerer, output)
  const { warnings = [] } = said
  const verdict = seenRowsVerdict(opened.file!, file, job.rows) ?? orderVerdict(order, warnings)
  const findings = { order, warnings, notes: said.notes, verdict, importances: [] }
  const scored = hasLinks ? counted(order.size, 'new edge') : counted(order.rows, 'row')
  const origin = `The model ${basename(from)} was scored on ${scored} of ${basename(file)}.`
  const frame = { title: orderTitle(order, basename(file)), target: undefined, origin, showsRows: flags.saveRows }
  return evaluationOf(findings, frame, { model: opened.answerer.name, report })
}

async function scoreQueries(job: RowJob, file: string, flags: EvaluateFlags): Promise<OrderScores> {
  const { opened } = job
  const { within, better } = rankerOf(opened)!
  const queries = await readQueries(job, [file], within, flags)
  if (!queries) throw new DataError(shownText(`evaluate: ${basename(file)} has no queries — expected ${within}, as in training`))
  const model = { ...opened.answerer, target: readProfile(opened.file!)?.table?.target }
  const { rules, source, sums } = await readTruth(job, file, model, skippingQueries(flags, within), (text) => job.notes.say(text))
  if (sums.scored < sums.rows) job.notes.say(`the scores leave out ${counted(sums.rows - sums.scored, 'row')} without a grade`)
  const { kept, blocks, values } = await plainAnswers(job, [source])
  const reader = new TruthReader(rules)
  const grades = new GrowableArray('float64')
  for (const [cells] of blocks) grades.append(reader.read([{ column: kept[0]!, cells: cells! }]).targets)
  const order = scoreRanking(queries, grades.view(), values, better)
  if (order) return order
  throw new DataError(`evaluate: ${basename(file)} has nothing to rank — expected a query with at least two graded rows`)
}
