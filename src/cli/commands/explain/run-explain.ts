/** Opens the model and the background of `tutti explain`, and explains the rows of a file or the whole model. */
import { basename, extname, resolve } from 'node:path'
import { framesPerSecond } from '../../../data/media/inputs/log-mel.ts'
import { ConfigError } from '../../../base/errors.ts'
import { inputType } from '../../../nn/model.ts'
import { findModelToUse } from '../../../engine/records/find-model.ts'
import { namesInFile } from '../../../data/preprocessing/table.ts'
import { openTableFile } from '../../../data/tables/table-file.ts'
import { tableEndings, tableFormat } from '../../../data/tables/table-format.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { openAnswerFile } from '../../../data/tables/answer-file.ts'
import type { ExplainFlags } from './explain.ts'
import { explainFile } from './explain-file.ts'
import { explainModel } from './explain-model.ts'
import type { Explaining } from './explaining.ts'
import { findBackground } from './find-background.ts'
import { spreadOf } from '../../options/run-options.ts'
import { type Opened, openAnswerer } from '../../../estimators/predict/open-answerer.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { hasOnlyHosts } from '../../../fabric/host-choice.ts'
import { checkHostsOf } from '../../../run/launch/check-hosts-of.ts'

const formats = ['.svg', '.html'] as const

export async function runExplain(from: string, file: string | undefined, flags: ExplainFlags, context: CommandContext): Promise<void> {
  const { output } = context
  const format = formats.find((ending) => ending === extname(flags.output ?? '').toLowerCase())
  if (flags.output !== undefined && !format && !tableFormat(flags.output))
    throw new ConfigError(
      `explain: unknown format of --output — expected a file that ends in .svg, .html, ${tableEndings}, got ${flags.output}`,
    )
  using stop = context.interrupts()
  // Ctrl-C must leave no incomplete file and no worker.
  const { signal } = stop.listen()
  await using sink = format && (await openAnswerFile(flags.output!))
  await using table = flags.output === undefined || format ? undefined : await openTableFile(flags.output, output, flags)
  const target = sink && format && { sink, format }
  if (flags.by) return await (await import('./explain-workers.ts')).explainWorkers(from, { flags, output, signal, target, table })
  const source = findModelToUse('explain', from)
  if (hasOnlyHosts(flags)) await checkHostsOf(spreadOf({ ...flags }), signal)
  await using opened = await openAnswerer('explain', source)
  if (opened.kind === 'stream' || opened.kind === 'forecaster' || opened.kind === 'links' || opened.answerer.inputs.kind === 'texts') {
    const names: Record<string, string> = { stream: 'the model of a stream', forecaster: 'a forecaster', links: 'a model of links' }
    const got = names[opened.kind] ?? 'one that reads texts'
    const what = `explain: ${opened.answerer.name} is not supported`
    throw new ConfigError(faultText(what, 'a model of columns or images', got, 'use it with tutti predict'))
  }
  if (opened.kind === 'network' && opened.model.table.media?.target)
    throw new ConfigError(
      `explain: ${opened.answerer.name} is not supported — expected a classifier or a regressor (tutti evaluate shows its results)`,
    )
  const background = await findBackground({ source, opened, flags, output, signal }, file)
  const image = imageShape(opened)
  const explaining: Explaining = {
    source,
    opened,
    title: basename(resolve(from)),
    flags,
    output,
    signal,
    background,
    options: { signal, ...spreadOf({ ...flags }), ...(flags.class !== undefined && { class: flags.class }) },
    image,
    nameOf: image ? (name) => cellName(Number(name.slice(1)), image, opened) : namesInFile(background.sample),
    target,
    table,
  }
  await (file === undefined ? explainModel(explaining) : explainFile(explaining, file))
}

/** The channels, height and width of the input, if the model is a network for images. */
function imageShape({ kind, model, answerer }: Opened): Explaining['image'] {
  if (kind !== 'network' || answerer.inputs.kind === 'columns') return undefined
  const { shape } = inputType(Object.values(model.model.inputs)[0]!)
  return shape.length === 3 ? (shape as [number, number, number]) : undefined
}

/** Names a pixel, or a cell of the spectrogram of a recording. */
function cellName(at: number, [channels, height, width]: NonNullable<Explaining['image']>, { answerer: { inputs } }: Opened): string {
  if (inputs.kind === 'files' && inputs.media.input.kind === 'audio')
    return `mel band ${Math.floor(at / width)} at ${((at % width) / framesPerSecond).toFixed(2)} s`
  const channel = channels > 1 ? `, channel ${Math.floor(at / (height * width))}` : ''
  return `pixel x ${at % width}, y ${Math.floor(at / width) % height}${channel}`
}
