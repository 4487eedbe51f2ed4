import { basename } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile, requireWritable } from '../../base/files/replace-file.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { scoreTexts } from '../predict/score-texts.ts'
import { findingsPage } from '../../estimators/trust/report/findings.ts'
import { facts } from '../../report/parts.ts'
import { answerer, notesFor } from '../../nn/inference/answerer.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { printNotes } from '../predict/print-notes.ts'
import { deviceOf, deviceOptions } from '../../nn/device-choice.ts'
import type { EvaluateFlags, Evaluation } from './evaluation.ts'
import { type Reporter, showLongWork } from '../caller.ts'
import { refuseOthers } from '../flags.ts'

const applying = [
  ...['text', 'target', 'rows', 'generate', 'tokens', 'workers', 'out'],
  ...['query', 'sheet', 'headerRow', 'encoding', 'header', 'delimiter'],
  ...Object.keys(deviceOptions),
]

/** `tutti evaluate` for a model that writes text. Its workers are the threads of one operator, so they share the weights. */
export async function evaluateTexts(
  trained: TrainedModel,
  file: string,
  report: string,
  flags: EvaluateFlags,
  output: Reporter,
): Promise<Evaluation> {
  refuseOthers('evaluate', flags, applying, 'a model that writes text')
  requireWritable(report)
  const isOnGpu = flags.device === 'gpu'
  if (isOnGpu && typeof flags.workers === 'number' && flags.workers > 1)
    throw new ConfigError(
      `evaluate: a model that writes text uses one GPU — expected --workers 1, got ${flags.workers} (leave the flag out)`,
    )
  const intraOpThreads = typeof flags.workers === 'number' ? flags.workers : trained.origin && !isOnGpu ? availableCores() : 1
  const model = trained[answerer]()
  const said = notesFor(model)
  const scores = await scoreTexts(trained, file, { ...flags, notes: said, note: (line) => output.note(line) }, (title, work) =>
    showLongWork(output, { title, unit: 'rows' }, (onProgress) => work({ intraOpThreads, onProgress, ...deviceOf(flags) })),
  )
  const { notes } = printNotes(said, model, output)
  const { rows, target, tokens, perplexity, bleu, exactMatch = 0 } = scores
  const lines: [string, string][] = [
    ['perplexity', `${perplexity.toFixed(3)} on ${counted(tokens, 'token')} of ${target ? 'answers' : 'text'}`],
  ]
  if (bleu !== undefined) lines.push(['BLEU', `${bleu.toFixed(2)} (greedy decoding, lower case)`], ['exact match', exactMatch.toFixed(3)])
  const { name } = model
  const origin = shownText(`The model ${name} was scored on ${counted(rows, 'row')} of ${basename(file)}.`)
  const frame = {
    command: 'evaluate',
    title: `Writing the texts of ${basename(file)}`,
    target,
    origin,
    end: [{ body: facts(lines) }],
  } as const
  replaceFile(report, Buffer.from(findingsPage({ warnings: [], importances: [] }, frame)))
  return { facts: () => ({ model: name, task: 'text', ...scores, notes, report }), lead: origin, lines: [...lines, ['report', report]] }
}
