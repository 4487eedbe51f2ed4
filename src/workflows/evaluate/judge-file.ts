import { basename } from 'node:path'
import { listed } from '../../base/text/fault-text.ts'
import { counted, formatPercent } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { alignRows, joinAligned } from '../../estimators/explain/aligned-rows.ts'
import { knownColumns } from '../../estimators/explain/model-inputs.ts'
import { importanceOf, type Scoring } from '../../estimators/explain/permutation-importance.ts'
import { driversOf } from '../../estimators/trust/drivers.ts'
import { fewRowsWarnings } from '../../estimators/trust/fit-warnings.ts'
import { mainScore, type Scores } from '../../estimators/trust/held-out-scores.ts'
import { type PredictedSample, sampleSize } from '../../estimators/trust/predicted-sample.ts'
import { readProfile } from '../../estimators/trust/profile.ts'
import type { Findings } from '../../estimators/trust/report/findings.ts'
import { evenRows, evenSample } from '../../estimators/trust/sample.ts'
import { seenShare } from '../../estimators/trust/seen-rows.ts'
import { rankingOf, untested, type Verdict, verdictOf } from '../../estimators/trust/verdict.ts'
import { type Warning, warningText } from '../../estimators/trust/warning.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { Pipeline } from '../../estimators/pipeline.ts'
import { curveRowsOf, effortAfterScoring, fullEffort, noteOfFewer } from '../fit/effort.ts'
import type { Truth } from './read-truth.ts'
import { type PrintedNotes, printNotes } from '../predict/print-notes.ts'
import { estimatorRows } from '../../estimators/estimator-answers.ts'
import { isTable } from '../../data/is-table.ts'
import { type AnswerOptions, answerer as answererOf } from '../../nn/inference/answerer.ts'
import type { Answers } from '../../nn/inference/prediction.ts'
import type { RowJob } from '../predict/jobs/row-job.ts'
import { receivedBlock } from '../predict/jobs/sent-block.ts'
import { addAnswers, type SampledRow, sampledRows, scoreAnswers, type Scored, tallyFor } from '../predict/jobs/score-task.ts'
import { addTruth, noTruth, type TruthRules } from '../predict/jobs/truth-task.ts'
import { withEncoderDevice } from '../../data/preprocessing/embedding/encoder-device.ts'
import { type Reporter, showLongWork } from '../caller.ts'

/** The scores of all rows, with the two samples. */
interface ScoredFile extends Omit<Scored, 'sums'> {
  readonly job: RowJob
  readonly truth: Truth
  readonly scores: Scores
}

/** The limits for the importances, which need a prediction for each shuffle of each column. */
const [mostRows, mostColumns] = [1000, 200]

/** Has the workers score all rows, and merges their tallies. */
export async function scoreFile(job: RowJob, truth: Truth): Promise<ScoredFile> {
  const { rules, sums, source } = truth
  const { inputs } = job.opened.answerer
  const mean = sums.sum / sums.weight
  const charted = evenRows(sums.scored, sampleSize(rules.known.length))
  const shuffled = evenRows(sums.scored, 'width' in inputs && inputs.width <= mostColumns ? mostRows : 0)
  const tally = tallyFor(rules, mean)
  const { seen } = readProfile(job.opened.file!) ?? {}
  const sketch = seen && { columns: seen.columns, size: seen.sums.length }
  const all: Omit<Scored, 'sums'> = { charted: [], shuffled: [], features: [], sketched: new Int32Array(sketch?.size ?? 0) }
  for await (const own of job.answer(scoreAnswers, { rules, mean, charted, shuffled, sketch }, [source])) {
    tally.merge(own.sums)
    for (const [at, sum] of own.sketched.entries()) all.sketched[at]! += sum
    all.charted.push(...own.charted)
    all.shuffled.push(...own.shuffled)
    all.features.push(...own.features)
  }
  return { ...all, job, truth, scores: tally.scores() }
}

/** Ranks the columns, and prints the warnings. */
export async function judgeFile(
  { job: { opened, notes }, truth, scores, charted, shuffled, features, sketched }: ScoredFile,
  options: AnswerOptions,
  output: Reporter,
): Promise<Findings & Pick<PrintedNotes, 'notes'> & { scores: Scores }> {
  const { answerer } = opened
  const { rules } = truth
  const model = opened.kind === 'stream' || opened.kind === 'forecaster' || opened.kind === 'links' ? undefined : opened.model
  const sample = sampleOf(charted, rules)
  const pieces = features.map((block) => estimatorRows(receivedBlock(block, answerer.inputs), answerer.inputs) as Dataset).filter(isTable)
  const seen = seenRowsVerdict(opened.file!, rules.file, truth.sums.rows, sketched)
  const own = [...newClassWarnings(truth), ...fewRowsWarnings(scores, 'add rows')]
  const said = printNotes(notes, answerer, output)
  const warnings = [...own, ...(said.warnings ?? [])]
  for (const warning of own) output.note(warningText(warning))
  const verdict = seen ?? verdictOf(scores, sample, warnings)
  if (pieces.length === 0 || (verdict.code === 'untested' && !seen))
    return { scores, sample, notes: said.notes, warnings, verdict, importances: [], drivers: [] }

  const rows = joinAligned(alignRows('evaluate', pieces, model && knownColumns(model)))
  const effort = model instanceof Pipeline ? effortAfterScoring(model, withTruth(rows, shuffled, rules), truth.sums.scored) : fullEffort
  const truths = Array.from(evenRows(rows.rows, effort.maxSamples), (row) => shuffled[row]!)
  const scoringOf = (used: object): Scoring => ({
    async score(x) {
      const answers = await (used instanceof Pipeline ? used[answererOf]() : answerer).answer(x, options, notes)
      const found = scoreSample(answers, truths, rules)
      return scores.task === 'classes' && verdict.code === 'ranks-better' ? rankingOf(scores, found.sample).area : mainScore(found.scores)
    },
  })
  const some = evenSample(rows, effort.maxSamples)
  const importances = await showLongWork(output, { title: 'feature importances', unit: 'columns' }, (onProgress) =>
    withEncoderDevice(options.network ?? {}, () =>
      importanceOf(model ?? answerer, some, { nRepeats: effort.nRepeats, onProgress }, effort.places, scoringOf),
    ),
  )
  if (effort.places) output.note(`note: ${noteOfFewer(effort.places, rows)}`)
  const drivers = await withEncoderDevice(options.network ?? {}, () =>
    driversOf(model, rows, importances, verdict, curveRowsOf(effort, rows)),
  )
  return { scores, sample, notes: said.notes, warnings, verdict, importances, drivers }
}

function withTruth(rows: Dataset, sampled: readonly SampledRow[], { known, newClasses }: TruthRules): Dataset {
  const [targets, shape] = [sampled.map(({ target }) => target), [rows.rows]]
  if (known.length === 0) return changeDataset(rows, { target: { dtype: 'float64', shape, values: new Float64Array(targets) } })
  return changeDataset(rows, { target: { dtype: 'int32', shape, values: new Int32Array(targets) }, classes: [...known, ...newClasses] })
}

/** The verdict on a file that has training rows of a model. Without a sketch, only its name and its length can show that. */
export function seenRowsVerdict(model: string, file: string, rows: number, sketched?: Int32Array): Verdict | undefined {
  const { table: trained, testRows = 0, seen } = readProfile(model) ?? {}
  const isNamedSo = trained?.name === basename(file) && [trained.rows, trained.rows + testRows].includes(rows)
  const found = seen && sketched && seenShare(seen, sketched, rows)
  const fix = 'so the score says little about new rows. Score a file of other rows.'
  if (found?.isClear) return untested(`The model has learned from roughly ${formatPercent(found.share, 0)} of these rows, ${fix}`)
  // New rows under the old name are fine if the sketch shows that.
  const isNew = found && seen.usual === 0 && found.share < 0.3
  return isNamedSo && !isNew ? untested(`${trained.name} has the name and the number of rows of the training file, ${fix}`) : undefined
}

function newClassWarnings({ rules, sums }: Truth): Warning[] {
  const names = rules.newClasses.map((name) => `'${name}'`)
  if (names.length === 0) return []
  const rows = counted(sums.ofNewClasses, 'row')
  const message = `The model does not know ${listed(names)}, so it is wrong for ${rows}. Check the spelling, or fit it again with such rows.`
  return [{ code: 'new-class', message }]
}

function sampleOf(rows: readonly SampledRow[], rules: TruthRules): PredictedSample {
  const values = Float64Array.from(rows.flatMap((row) => row.values))
  const weights = rules.weight && Float64Array.from(rows, ({ weight }) => weight)
  const areProbabilities = values.every((value) => value >= 0 && value <= 1)
  return { truth: Float64Array.from(rows, ({ target }) => target), weights, values, classes: rules.known, areProbabilities }
}

/** Scores other answers for the rows of a sample. */
function scoreSample(answers: Answers, rows: readonly SampledRow[], rules: TruthRules): { scores: Scores; sample: PredictedSample } {
  const truth = { targets: rows.map(({ target }) => target), weights: rows.map(({ weight }) => weight) }
  const sums = noTruth()
  addTruth(sums, truth, 0)
  const tally = tallyFor(rules, sums.sum / sums.weight)
  addAnswers(tally, answers, truth)
  const charted = evenRows(rows.length, sampleSize(rules.known.length))
  return { scores: tally.scores(), sample: sampleOf(sampledRows(answers, truth, charted), rules) }
}
