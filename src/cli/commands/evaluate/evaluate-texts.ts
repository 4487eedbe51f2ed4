import { basename } from 'node:path'
import type { Command } from 'commander'
import { ConfigError } from '../../../base/errors.ts'
import { replaceFile, requireWritable } from '../../../base/files/replace-file.ts'
import { availableCores } from '../../../base/memory/machine.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted } from '../../../base/text/format.ts'
import { scoreTexts } from '../../../estimators/predict/score-texts.ts'
import { findingsPage } from '../../../estimators/trust/report/findings.ts'
import { facts } from '../../../estimators/trust/report/parts.ts'
import { answerer, notesFor } from '../../../nn/inference/answerer.ts'
import type { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { flagOf, type Output } from '../../terminal/output.ts'
import { showLongWork } from '../../terminal/progress.ts'
import { printNotes } from '../predict/print-notes.ts'
import type { EvaluateFlags } from './evaluate.ts'
import { deviceFlags } from '../../options/device-flags.ts'
import { deviceOf } from '../../../nn/device-choice.ts'

const applying = [
  ...['text', 'target', 'rows', 'generate', 'tokens', 'workers', 'out', 'json', 'quiet'],
  ...['query', 'sheet', 'headerRow', 'encoding', 'header', 'delimiter'],
  ...deviceFlags,
]

/** `tutti evaluate` for a model that writes text. Its workers are the threads of one operator, so they share the weights. */
export async function evaluateTexts(trained: TrainedModel, file: string, report: string, command: Command, output: Output): Promise<void> {
  const flags = command.opts<EvaluateFlags & { readonly workers?: number | string }>()
  const other = Object.keys(flags).find((name) => command.getOptionValueSource(name) === 'cli' && !applying.includes(name))
  if (other) throw new ConfigError(`evaluate: ${flagOf(other)} does not apply to a model that writes text (leave the flag out)`)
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
  const frame = { command: 'evaluate', title: `Writing the texts of ${basename(file)}`, target, origin, end: facts(lines) } as const
  replaceFile(report, Buffer.from(findingsPage({ warnings: [], importances: [] }, frame)))
  lines.push(['report', report])
  output.result({ model: name, task: 'text', ...scores, notes, report }, () =>
    [origin, '', ...lines.map(([title, value]) => title.padEnd(13) + value)].join('\n'),
  )
}
