import { ConfigError } from '../../base/errors.ts'
import { replaceFile, requireWritable } from '../../base/files/replace-file.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { counted, formatMetric, metricTitle } from '../../base/text/format.ts'
import { evenSample } from '../../data/media/collection.ts'
import { openCollection } from '../../data/media/find-collection.ts'
import { filesPage } from '../media/files-page.ts'
import { forScores, scoreFiles } from '../media/score-files.ts'
import type { Opened } from '../predict/open-answerer.ts'
import type { FileInputs } from '../../nn/inference/answerer.ts'
import { printNotes } from '../predict/print-notes.ts'
import { showJob } from '../predict/show-job.ts'
import type { Caller } from '../caller.ts'
import type { EvaluateFlags, Evaluation } from './evaluation.ts'
import { deviceOptions } from '../../nn/device-choice.ts'
import { refuseOthers } from '../flags.ts'
import { workerOptionNames } from '../../base/worker-option-names.ts'

const applying = [
  ...['target', 'rows', 'out', 'saveRows', 'sheet', 'headerRow', 'encoding', 'header', 'delimiter', 'frame'],
  ...Object.keys(deviceOptions),
  ...workerOptionNames,
]

/** `tutti evaluate` for a model of recordings, images or clips. */
export async function evaluateMedia(
  opened: Opened,
  path: string,
  report: string,
  flags: EvaluateFlags,
  caller: Caller,
): Promise<Evaluation> {
  const { output } = caller
  refuseOthers('evaluate', flags, applying, 'a model that reads files')
  const model = opened.answerer
  const { input, target, source, ...columns } = (model.inputs as FileInputs).media
  if (!target && !model.classes && columns.targetColumn === undefined)
    throw new ConfigError(`evaluate: ${model.name} predicts no labels — expected a classifier or a regressor (use tutti predict)`)
  const task = target?.kind ?? (model.classes ? 'classes' : 'values')
  const note = (text: string): void => output.note(shownText(text))
  const collection = await openCollection(path, {
    ...flags,
    task,
    known: { input: input.kind, classes: model.classes?.map(String), ...columns },
    note,
  })
  const { name, test } = collection
  const examples = evenSample(test ?? collection.examples, flags.rows ?? Number.POSITIVE_INFINITY)
  if (!test && source?.name === name && source.files === collection.examples.length)
    note(`${name} has the name and the size of the training data. If the model has seen these files, the score is too good.`)
  requireWritable(report)
  using stop = caller.interrupts()
  const showing = { command: 'evaluate', flags, output, stop }
  const { job, scored } = await showJob(opened, forScores(flags), showing, async (own) => ({
    job: own,
    scored: await scoreFiles(own, { ...collection, examples }),
  }))
  const { notes } = printNotes(job.notes, model, output)
  const known = (target?.classes ?? model.classes ?? []).map(String)
  const unknown = scored.classes?.flatMap((each) => (known.includes(each.name) ? [] : each.name)) ?? []
  if (unknown.length > 0) note(`the model does not know these classes, so they count as mistakes: ${listed(unknown)}`)
  const origin = shownText(`The model ${model.name} was scored on ${counted(scored.rows.length, test ? 'test file' : 'file')} of ${name}.`)
  replaceFile(report, Buffer.from(await filesPage(model, scored, { command: 'evaluate', name, origin, showsRows: flags.saveRows })))
  const scores = Object.fromEntries(scored.scores.map((score) => [score.name, score.value]))
  const lines = scored.scores.map((score) => [metricTitle(score.name), formatMetric(score.name, score.value)] as const)
  const facts = { model: model.name, task, rows: scored.rows.length, ...scores, classes: scored.classes, notes, report }
  return { facts: () => facts, lead: origin, lines: [...lines, ['report', report]] }
}
