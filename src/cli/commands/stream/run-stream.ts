import { Writable } from 'node:stream'
import { isBrokerUrl } from '../../../fabric/broker/broker-url.ts'
import { ConfigError, reworded, TuttiError } from '../../../base/errors.ts'
import { defaultRunFolder } from '../../../run/launch/run-config.ts'
import { readBookmark } from '../../../run/stream/bookmark.ts'
import { stream } from '../../../run/stream/stream.ts'
import type { StreamSpec } from '../../../run/stream/stream-spec.ts'
import { nameOfData } from '../../../workflows/read/load-data.ts'
import { hasCheckpoint } from '../../../workflows/fit/fit-state.ts'
import { type FolderFlags, requireFreeRunFolder } from '../../files/record-folder.ts'
import { spreadOf } from '../../options/run-options.ts'
import { systemNamed } from '../../options/user-system.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { shownLines, type TextSink } from '../../terminal/output.ts'
import { StreamDisplay, withStreamFlags } from './stream-display.ts'
import { autoFolder } from '../../../run/options/auto-resume.ts'
import type { ReadingSettings } from '../../../workflows/read/reading-settings.ts'

/** The flags that are library options of the same name. */
const sameNames = [
  ...([
    'follow',
    'queue',
    'query',
    'target',
    'task',
    'onDrift',
    'window',
    'rows',
    'seed',
    'decimal',
    'dates',
    'delimiter',
    'columns',
  ] as const),
  ...(['headerRow', 'maxCategories', 'badRows', 'checkpointEverySeconds', 'resume', 'exact'] as const),
]

/** The parsed flags of `tutti stream`. */
export type StreamFlags = Readonly<Record<string, unknown>> &
  Pick<StreamSpec, (typeof sameNames)[number]> &
  FolderFlags &
  ReadingSettings & {
    readonly system?: string
    readonly set?: readonly (readonly [string, unknown])[]
    readonly keep?: readonly (readonly string[])[]
    readonly header: boolean
    readonly output?: string
  }

export async function runStream(named: string | undefined, flags: StreamFlags, context: CommandContext): Promise<void> {
  const { output, interrupts, endWith } = context
  output.printJsonLines()
  const saved = flags.resume === undefined ? undefined : readBookmark(flags.resume).spec
  const source = named ?? (saved === undefined ? '-' : (saved.source as string | undefined))
  if (source === undefined)
    throw new ConfigError(`resume: ${flags.resume} remembers no source — expected a file, - or the URL of the broker as the argument`)
  if (named === undefined && source === '-' && process.stdin.isTTY)
    throw new ConfigError('stream: the source is missing — expected a file, or rows on standard input (to type rows, use - as the source)')
  const name = isBrokerUrl(source) ? 'queue' : source === '-' ? 'stdin' : nameOfData(source)
  const out = flags.out ?? flags.resume ?? defaultRunFolder(`stream-${name}`, new Date())
  if (flags.force !== true && out !== flags.resume) requireFreeRunFolder(out, flags.resumeOrStart)
  output.watcher?.onFolder(out, { ...saved, ...flags, source })
  const file = flags.output ?? (saved?.output as string | undefined)
  if (file && /\.(json|tsv|tab|pq|xls)$/i.test(file))
    output.note(`${file} will be a plain CSV file, because a stream appends its rows (end the name with .csv or .jsonl)`)

  using stop = interrupts().listen('the model')
  using display = new StreamDisplay(output, file === undefined)
  const hint = `resume with: tutti stream ${isBrokerUrl(source) ? 'URL ' : ''}--resume ${out}`
  const run = await stream({
    ...(await specOf(flags)),
    ...(flags.resumeOrStart && autoFolder({ out, resume: 'auto' }) && { resume: 'auto' }),
    source,
    out,
    ...(flags.force === true && { overwrite: true }),
    ...(file === undefined ? { output: writableOf(output.stdout, !output.json), format: output.json ? 'jsonl' : 'csv' } : {}),
    signal: stop.signal,
    onEvent: (event) => display.show(event),
  }).catch((error: unknown) => {
    if (!(error instanceof TuttiError)) throw error
    const text = withStreamFlags(error.message).replace(' (resume from the last checkpoint)', '')
    const canResume = display.hasStarted && error.code !== 'CHECKPOINT' && hasCheckpoint(out)
    throw reworded(error, canResume ? `${text}; ${hint}` : text)
  })
  if (run.endedBy !== 'output') display.showEnd(run)
  if (run.endedBy !== 'signal') return
  output.note(`interrupted after row ${run.rows}; ${hint}`)
  endWith(exitCodes.interrupted)
}

async function specOf(flags: StreamFlags): Promise<StreamSpec> {
  const { system, set, header, output, missingValues } = flags
  const lists = (['ignore', 'numeric', 'categorical', 'text', 'keep'] as const).map((name) => [name, flags[name]?.flat()])
  return {
    ...Object.fromEntries([...sameNames.map((name) => [name, flags[name]]), ...lists].filter(([, value]) => value !== undefined)),
    ...spreadOf(flags),
    ...(system !== undefined && { system: await systemNamed(system) }),
    ...(set && { systemOptions: Object.fromEntries(set) }),
    ...(missingValues && { missingValues: ['', ...missingValues.flat()] }),
    ...(!header && { header }),
    ...(output !== undefined && { output }),
  } as StreamSpec
}

/** Standard output as a stream that waits for its reader. @param isCsv - Whether control characters are still to be removed for a terminal */
function writableOf(sink: TextSink, isCsv: boolean): Writable {
  const writable = new Writable({
    decodeStrings: false,
    write(text: string, _, done) {
      const shown = isCsv && sink.isTTY === true ? shownLines(text) : text
      if (sink.writeThen) return sink.writeThen(shown, done)
      sink.write(shown)
      done()
    },
  })
  return Object.assign(writable, { fd: 1 })
}
