/** Scores a model on files with known labels, for `tutti evaluate` and at the end of a run. */
import { join } from 'node:path'
import { replaceFile, writeFailure } from '../../base/files/replace-file.ts'
import { counted } from '../../base/text/format.ts'
import { warn } from '../../base/warn.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import type { Collection, Example, TargetName } from '../../data/media/collection.ts'
import { withRow } from '../../data/media/media-file.ts'
import { finiteScore } from '../../engine/records/run-score.ts'
import type { AnswerOptions, FileInputs } from '../../nn/inference/answerer.ts'
import { type Prediction, predictionsOf } from '../../nn/inference/prediction.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'
import { type AnswerTask, startAnswering } from '../predict/jobs/answer-task.ts'
import { RowJob } from '../predict/jobs/row-job.ts'
import type { Source } from '../predict/jobs/sources.ts'
import { blocksOfFiles, filesPerBlock, requireOneGood } from '../predict/media-blocks.ts'
import { openNetwork } from '../predict/open-answerer.ts'
import { type FileScores, type Judged, judges } from './judges.ts'
import { type HeldOutFiles, standIn } from './hold-out-files.ts'
import { judgePredictions } from '../run/judge-run.ts'
import { present } from '../../base/present.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { take } from '../../data/rows/take.ts'
import type { RunJudgement } from '../../engine/records/record.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'
import { type DeviceChoice, deviceOf } from '../../nn/device-choice.ts'

/** The average precision needs the unlikely boxes, too. */
export const forScores = (choice: DeviceChoice): AnswerOptions => ({ minScore: 0.01, network: deviceOf(choice) })

type JudgedFile = Judged & { readonly example: Example; readonly prediction: Prediction['prediction'] }

export const judgeFiles: AnswerTask<{ readonly kind: TargetName }, JudgedFile[]> = {
  module: import.meta.url,
  name: 'judgeFiles',
  start: (input) =>
    startAnswering(input, async (blocks, _, { answerer }) => {
      const { target } = (answerer.inputs as FileInputs).media
      const judged: JudgedFile[] = []
      for await (const { answers } of blocks)
        for (const [row, prediction] of predictionsOf(answers).entries()) {
          const { file, extent } = answers.files![row]
          const found = await withRow(file, async () => judges[input.kind].judge(file, prediction, extent!, target!))
          judged.push({ ...found, example: file, prediction: prediction.prediction })
        }
      return judged
    }),
}

export interface ScoredFiles extends FileScores {
  readonly kind: TargetName
  readonly rows: readonly JudgedFile[]
}

/** @param job - Its options must be those of {@link forScores} */
export async function scoreFiles(job: RowJob, { name, target: kind, examples, skipsBroken }: Collection): Promise<ScoredFiles> {
  const rows: JudgedFile[] = []
  const { media } = job.opened.answerer.inputs as FileInputs
  if (skipsBroken) await requireOneGood(examples, media)
  const blockRows = filesPerBlock(job.device)
  const source: Source = { path: name, blocks: (context) => blocksOfFiles(examples, context, { blockRows, skipsBroken }) }
  for await (const some of job.answer(judgeFiles, { kind }, [source])) rows.push(...some)
  const tallies = rows.map(({ tally }) => tally)
  return { ...judges[kind].sum(tallies, media.target!), kind, rows }
}

/**
 * Scores the model of a run on the test files, and writes its report.
 * @param numLearned - The training files that could be read
 * @returns the fields for the summary of the run
 */
export async function scoreRunOnFiles(
  model: TrainedModel,
  collection: HeldOutFiles,
  numLearned: number,
  options: SpreadOptions,
  { signal, onEvent, ...choice }: RunOptions & DeviceChoice,
) {
  const { name, test = [] } = collection
  onEvent?.({ type: 'scoring', message: 'scoring the test files' })
  await using opened = await openNetwork(model, {})
  // A run may have more workers than GPUs, but each GPU needs only one copy of the model.
  const asInRun = choice.device !== 'gpu' || (options.hosts ?? options.hostsFrom) !== undefined
  const spread = test.length < manyFiles ? { workers: 1 } : asInRun ? pickWorkerOptions(options) : {}
  await using job = new RowJob(opened, { spread, asked: forScores(choice), signal, onGuess: warn })
  const scored = await scoreFiles(job, { ...collection, examples: test })
  if (options.out !== undefined) {
    const { filesPage } = await import('./files-page.ts')
    const origin = `The model learned from ${counted(numLearned, 'file')}, and was scored on ${counted(scored.rows.length, 'other file')}.`
    const page = await filesPage(opened.answerer, scored, { command: 'run', name, origin })
    const unwritten = writeFailure(() => replaceFile(join(options.out!, 'report.html'), Buffer.from(page)))
    if (unwritten) warn(unwritten.message)
  }
  const { meaning: _, ...score } = scored.scores[0]
  return {
    ...finiteScore({ ...score, on: 'test', rows: scored.rows.length }),
    ...present({ judgement: judgeFilesOfRun(collection, scored) }),
  }
}

/** Only classes and values have a simplest baseline. */
function judgeFilesOfRun(collection: HeldOutFiles, { kind, rows }: ScoredFiles): RunJudgement | undefined {
  if (kind !== 'classes' && kind !== 'values') return undefined
  const { parts } = collection
  const numbers = rows.map(({ example }) => parts?.testRowOf.get(example.path) ?? 0)
  const test = parts
    ? take(parts.test!, numbers)
    : standIn(
        collection,
        rows.map(({ example }) => example),
      )
  const predicted = rows.map(({ prediction }) => test.classes?.indexOf(String(prediction)) ?? Number(prediction))
  // A class that only the training files have is wrong for each test file.
  const classes = test.classes && [...test.classes, '']
  const known = predicted.map((value) => (classes && value < 0 ? classes.length - 1 : value))
  return judgePredictions(known, { rule: parts?.rule ?? parseSplit(), train: parts?.train ?? test, test: changeDataset(test, { classes }) })
}

/** Fewer files are scored before workers could load the model. */
const manyFiles = 40
