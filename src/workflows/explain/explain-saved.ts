/** Opens the model and the background of `tutti explain`, and explains the rows of a file or the whole model. */
import { basename, extname, resolve } from 'node:path'
import { framesPerSecond } from '../../data/media/inputs/log-mel.ts'
import { ConfigError } from '../../base/errors.ts'
import { inputType } from '../../nn/model.ts'
import { findModelToUse } from '../../engine/records/find-model.ts'
import { namesInFile } from '../../data/preprocessing/table.ts'
import { openTableFile } from '../../data/tables/table-file.ts'
import { tableEndings, tableFormat } from '../../data/tables/table-format.ts'
import { openAnswerFile } from '../../data/tables/answer-file.ts'
import { explainRows } from './explain-rows.ts'
import { explainModel } from './explain-model.ts'
import type { Explaining } from './explaining.ts'
import { findBackground } from './find-background.ts'
import { type Opened, openAnswerer } from '../predict/open-answerer.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { hasOnlyHosts } from '../../fabric/host-choice.ts'
import { checkHostsOf } from '../../run/launch/check-hosts-of.ts'
import type { Caller, Reporter } from '../caller.ts'
import { pickWorkerOptions } from '../../base/worker-option-names.ts'
import type { ExplainFlags } from './explain-flags.ts'

const formats = ['.svg', '.html'] as const

/** Opens the file of `--output`, which is a picture or a table. @throws {ConfigError} for an unknown format */
export async function openOutput(flags: ExplainFlags, output: Reporter): Promise<Pick<Explaining, 'target' | 'table'> & AsyncDisposable> {
  const path = flags.output
  const format = formats.find((ending) => ending === extname(path ?? '').toLowerCase())
  if (path !== undefined && !format && !tableFormat(path))
    throw new ConfigError(`explain: unknown format of --output — expected a file that ends in .svg, .html, ${tableEndings}, got ${path}`)
  const target = format && { sink: await openAnswerFile(path!), format }
  const table = path === undefined || format ? undefined : await openTableFile(path, output, flags)
  return { target, table, [Symbol.asyncDispose]: async () => await (table ?? target?.sink)?.[Symbol.asyncDispose]() }
}

/** The workflow of `tutti explain` and `explainFile`. */
export async function explainSaved(from: string, file: string | undefined, flags: ExplainFlags, caller: Caller) {
  const { output } = caller
  using stop = caller.interrupts()
  // Ctrl-C must leave no incomplete file and no worker.
  const { signal } = stop.listen()
  await using written = await openOutput(flags, output)
  const { target, table } = written
  const source = findModelToUse('explain', from)
  if (hasOnlyHosts(flags)) await checkHostsOf(pickWorkerOptions(flags), signal)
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
    options: { signal, ...pickWorkerOptions(flags), ...(flags.class !== undefined && { class: flags.class }) },
    image,
    nameOf: image ? (name) => cellName(Number(name.slice(1)), image, opened) : namesInFile(background.sample),
    target,
    table,
  }
  return { explaining, ...(file === undefined ? await explainModel(explaining) : await explainRows(explaining, file)) }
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
