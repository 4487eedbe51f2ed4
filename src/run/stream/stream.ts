/**
 * Learns from a source that may never end.
 *
 *     source ─ pieces ─▶ RowFeed ─ PieceReader ─▶ RowBatch ─▶ StreamDriver ◀─▶ workers
 *                                                               └─▶ Outbox ─▶ PredictionOutput, onPrediction
 */
import { basename, resolve } from 'node:path'
import { moveSignal, type Stoppable } from '../../base/abort.ts'
import { Listeners } from '../../base/callbacks.ts'
import { isSameFile } from '../../base/files/local-path.ts'
import { excerpt } from '../../data/files/file-fault.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { AbortError, asMidRun, ConfigError, DataError } from '../../base/errors.ts'
import { isSupervised, type StreamTask } from '../../systems/streams/parts/block.ts'
import { kinds, requireOptions } from '../../base/option-checks.ts'
import { requireWritable } from '../../base/files/replace-file.ts'
import { isStreamSystem, type StreamSystem } from '../../systems/streams/parts/define-stream.ts'
import { planRoles } from '../plan-roles.ts'
import { runJob } from '../launch/run-job.ts'
import { spreadOf } from '../launch/spread.ts'
import type { JobOptions } from '../launch/job-planner.ts'
import { withAutoResume } from '../options/auto-resume.ts'
import { notesOf } from '../options/events.ts'
import type { SpreadOptions } from '../options/spec.ts'
import { spreadOptions } from '../options/known-options.ts'
import { resolveOptions } from '../../systems/define.ts'
import { findSystem, isOwnSystem, systems } from '../../systems/index.ts'
import type { Question, RawShape } from '../../systems/streams/parts/live-rows.ts'
import { streamMetrics } from '../../systems/streams/parts/stream-code.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import { type Bookmark, readBookmark, rememberedOf, resumedSpec } from './bookmark.ts'
import { type EarlierOutput, PredictionOutput } from './prediction-output.ts'
import { type OpenReader, RowFeed } from './row-feed.ts'
import { findTable, type TableChoices } from './rows/find-table.ts'
import { PieceReader, startOfText, type TextPlace } from './rows/piece-reader.ts'
import { RowBatch } from './rows/row-batch.ts'
import { categoriesOf, valueColumns, type StreamTable } from './rows/stream-table.ts'
import { openSource } from './sources/open-source.ts'
import type { Source } from './sources/source.ts'
import { type DriverParts, StreamDriver } from './stream-driver.ts'
import { modelFile } from './stream-model.ts'
import { readingNames, streamChecks, type StreamRun, type StreamSpec, taskNames } from './stream-spec.ts'
import { hasOnlyHosts } from '../../fabric/host-choice.ts'
import { checkHostsOf } from '../launch/check-hosts-of.ts'
import { resumedOptions } from '../resumed-options.ts'
import { withMask } from '../../base/files/private-files.ts'
import { maskOfInput } from '../../data/files/as-private-as.ts'
import { warn } from '../../base/warn.ts'

/**
 * Predicts each row of a source and then learns from it, in constant memory. It resolves when the source ends or `signal` is aborted.
 * @throws {ConfigError} for invalid options; {@link DataError} if the source has no rows
 * @throws The error of the source or of a callback, after the run has saved what it learned
 * @example
 * ```ts
 * const run = await stream({ source: 'orders.csv', follow: true, target: 'late', onPrediction: console.log })
 * ```
 */
export async function stream(asked: StreamSpec, options: Stoppable = {}): Promise<StreamRun> {
  requireOptions('stream', asked, streamChecks)
  requireOptions('stream', options, { signal: kinds.signal })
  const [, given] = moveSignal('stream', options, asked)
  // An error of `onEvent` stops the run as a signal does, so the rows that were read are still delivered and saved.
  const failed = new AbortController()
  const listeners = new Listeners(() => queueMicrotask(() => failed.abort()))
  const signal = given.signal ? AbortSignal.any([given.signal, failed.signal]) : failed.signal
  try {
    return await openAndLearn({ ...given, signal, ...(given.onEvent && { onEvent: listeners.watch(given.onEvent) }) })
  } finally {
    await listeners.settle(given.signal)
  }
}

async function openAndLearn(asked: StreamSpec): Promise<StreamRun> {
  const given = await withAutoResume(asked)
  const saved = given.resume === undefined ? undefined : readBookmark(given.resume)
  // A supervisor repeats the same command, so its limit counts from the first start.
  const left = saved && asked.resume !== given.resume && given.rows !== undefined && { rows: Math.max(0, given.rows - saved.rows) }
  const spec = saved ? resumedSpec({ ...given, ...left }, saved) : given
  const { signal, onEvent, onDrift, window } = spec
  const { system, tasks } = chooseSystem(spec)
  const systemOptions = resolveOptions(system, {
    ...resumedOptions(system, spec.resume),
    ...spec.systemOptions,
    ...(onDrift && { onDrift }),
    ...(window && { window }),
  })
  // This only checks the options early. The plan warns of unused `mpirunArgs`.
  spreadOf({ ...spec, mpirunArgs: [] }, system)
  if (spec.source === undefined)
    throw new ConfigError(`stream: the source is missing — expected a file, a URL or rows${saved ? ' (a run remembers only files)' : ''}`)
  checkOutput(spec)
  using _private = withMask(typeof spec.source === 'string' ? maskOfInput(spec.source) : 0)
  for (const [option, needed] of [
    ['format', 'output'],
    ['exact', 'output'],
    ['checkpointEverySeconds', 'out'],
  ] as const)
    if (given[option] !== undefined && spec[needed] === undefined) say(spec, `${option} has no effect without ${needed}`)
  if (signal?.aborted) throw new AbortError('stream: aborted before the start, so nothing was learned')

  if (hasOnlyHosts(spec)) await checkHostsOf(spec, signal)
  const closing = new AbortController()
  const from = saved?.place.file && { ...saved.place, file: saved.place.file }
  const keepsTypes = !saved || saved.table.csv?.types !== undefined
  await using source = await openSource({ ...spec, source: spec.source, keepsTypes }, from, closing.signal)
  const note = (message: string): void => onEvent?.({ type: 'note', message: shownText(message) })
  if (from && !source.continues) note(`${source.name} is not the file that was read before, so it is read from its beginning`)
  // Centres and custom systems refer to the columns by position, so they get no further features.
  const derives = isOwnSystem(system) && tasks.every(isSupervised) && systemOptions['prepare'] !== false
  const open = opener(spec, source, { tasks, derivesFor: derives ? system.stream.takes : undefined }, note)
  const feed = new RowFeed(source, saved && resumedReader(spec, source, saved), open, ({ kind }) => {
    if (kind === 'restart') note(`${source.name} was truncated or replaced, so it is read from its beginning`)
  })
  const stop = (): void => {
    feed.interrupt()
    closing.abort()
  }
  signal?.addEventListener('abort', stop)
  try {
    if (signal?.aborted) stop()
    const reader = await feed.opened
    if (reader === undefined) throw feed.error ?? new AbortError('stream: interrupted before the first row, so nothing was learned')
    using output = spec.output === undefined ? undefined : new PredictionOutput(spec.output, spec, earlierOutput(spec, source, saved))
    const start = { rows: 0, badRows: 0, drifts: 0, ...saved, spec: rememberedOf(spec, system.id) }
    return await learn({ spec, system, systemOptions, source, feed, reader, output, start, warn: (text) => say(spec, text) })
  } finally {
    signal?.removeEventListener('abort', stop)
    feed.close()
    stop()
  }
}

const defaultSystems: Readonly<Record<StreamTask, string>> = {
  classification: 'st-ogd',
  regression: 'st-ogd',
  clustering: 'st-kmeans',
  anomalies: 'ad-hst',
}

/** The name of a task for users. */
function nameOfTask(task: StreamTask): keyof typeof taskNames {
  return (Object.keys(taskNames) as (keyof typeof taskNames)[]).find((name) => taskNames[name] === task)!
}

/**
 * Chooses the system, and the tasks among which the first rows decide.
 * @throws {ConfigError} if the system, the task and the target do not suit each other
 */
function chooseSystem({ system: named, task: taskName, target }: StreamSpec): {
  system: StreamSystem
  tasks: readonly StreamTask[]
} {
  const task = taskName && taskNames[taskName]
  const system = findSystem(named ?? defaultSystems[task ?? (target === 'none' ? 'clustering' : 'classification')])
  if (!isStreamSystem(system)) {
    const ids = Object.values(systems)
      .filter(isStreamSystem)
      .map(({ id }) => id)
    throw new ConfigError(`stream: ${system.id} does not learn from streams — expected one of ${ids.join(', ')}`)
  }
  const { tasks: all } = system.stream
  if (task && !all.includes(task))
    throw new ConfigError(`stream: ${system.id} cannot predict ${taskName} — expected ${all.map(nameOfTask).join(' or ')} as task`)
  const tasks = (task ? [task] : all).filter((each) => target !== 'none' || !isSupervised(each))
  if (tasks.length === 0) throw new ConfigError(`stream: ${system.id} needs a target — expected a column as target, got none`)
  return { system, tasks }
}

/** Starts the workers, and answers them until the feed ends. */
async function learn(parts: DriverParts): Promise<StreamRun> {
  const { spec, system, systemOptions, feed, reader } = parts
  const { name } = parts.source
  const { table } = reader.batch
  const { task } = table
  const metric = streamMetrics[task]
  const dates = [...valueColumns(table), table.target].flatMap((column, at) => (column?.date ? [at] : []))
  const live: RawShape = { task, categories: categoriesOf(table) }
  const how = Object.fromEntries(Object.entries(spec).filter(([option]) => option in spreadOptions))
  // The workers load no rows, because the driver sends them during the run.
  const request = {
    ...{ options: systemOptions, maxSteps: Number.MAX_SAFE_INTEGER },
    input: { live: { ...live, dates } },
    // `dates` follows from the table, which a resumed stream keeps.
    matched: { live },
    described: {
      workload: `stream/${basename(name)}`,
      samplesPerStep: undefined,
      metric,
      options: { source: name, task: nameOfTask(task) },
    },
  }
  const planJob = (changes: SpreadOptions) =>
    planRoles(system, { ...how, ...changes }, { ...request, spread: spreadOf({ ...spec, ...changes }, system) })
  const features = table.features.map((column) => column.name)
  spec.onEvent?.({
    type: 'start',
    system: system.id,
    task: nameOfTask(task),
    metric: metric.name,
    target: table.target?.name ?? null,
    features,
  })

  const driver = new StreamDriver(parts)
  const options: JobOptions = {
    signal: driver.interruption.signal,
    waitSignal: spec.signal,
    answerRank: (question) => driver.answer(question as Question),
    onStart: (step) => driver.start(step),
    seen(event) {
      if (event.type === 'checkpoint') driver.saved(event.step)
      return event
    },
    onEvent(event) {
      if (spec.onEvent && (event.type === 'restarted' || event.type === 'waiting')) spec.onEvent(event)
      else if (event.type !== 'preflight') for (const note of notesOf(event)) say(spec, note)
    },
  }
  const modelsOf = ([first]: readonly (RankResult | undefined)[]) => ({ [modelFile]: first?.state && driver.modelOf(first.state) })
  const { record, results } = await runJob(how, options, planJob, modelsOf).finally(() => {
    feed.stop()
    return driver.settle()
  })

  const { failure, firstWaitingRow } = driver.outbox
  const isClosed = failure?.isClosed === true
  if (feed.error !== undefined || (failure && !isClosed)) throw asMidRun(feed.error ?? failure?.error)
  if (!isClosed) parts.output?.cells.report((text) => say(spec, text.replace('--exact', 'exact: true')))
  if (!isClosed && Number.isFinite(firstWaitingRow)) {
    const advice = spec.out === undefined && !parts.source.queue ? 'set out to keep them' : 'they follow when the stream continues'
    say(spec, `the predictions from row ${firstWaitingRow} on were not delivered before the stop (${advice})`)
  }
  const { stoppedBy } = reader.batch
  if (stoppedBy !== undefined)
    throw new DataError(
      shownText(`stream: ${name}, ${stoppedBy}; --bad-rows skip leaves such rows out, and --categorical reads a column as texts`),
    )
  const state = results[0]?.state ?? {}
  const scores = ['score', 'windowScore', 'kappa', 'baselineScore'].map((each) => [each, state[`stream:${each}`]?.values[0]])
  const endedBy = isClosed ? 'output' : driver.interruption.signal.aborted ? 'signal' : reader.batch.isComplete ? 'rows' : 'source'
  const progress = driver.progress(Object.fromEntries(scores))
  const [rows, badRows] = [
    progress.rows - parts.start.rows - (parts.start.openLine?.predicted.length ?? 0),
    progress.badRows - parts.start.badRows,
  ]
  if (endedBy === 'source' && rows > 0 && badRows === rows)
    throw new DataError(
      shownText(`stream: every row of ${name} is bad — expected the columns ${listed(features)} (the model is unchanged)`),
    )
  const extremeRows = state['stream:extremeRows']?.values[0] ?? 0
  return { ...record, ...progress, extremeRows, model: driver.modelOf(state), endedBy, ...(spec.out !== undefined && { dir: spec.out }) }
}

function opener(
  spec: StreamSpec,
  { name }: Source,
  learner: Pick<TableChoices, 'tasks' | 'derivesFor'>,
  note: (message: string) => void,
): OpenReader {
  const target = spec.target ?? (learner.tasks.some(isSupervised) ? undefined : 'none')
  const reading = { ...Object.fromEntries(readingNames.map((option) => [option, spec[option]])), ...(target !== undefined && { target }) }
  return (first, isWhole, isLast) => {
    const sample = first.sample(reading, isWhole)
    if (sample === undefined && !isLast) return undefined
    if (sample === undefined)
      throw new DataError(
        shownText(`stream: ${name} has no rows${isWhole ? '' : ' at its beginning'} — expected CSV, or one JSON object per line`),
      )
    const { table, notes } = findTable(name, sample, {
      ...reading,
      ...learner,
      keep: spec.keep ?? [],
      maxCategories: spec.maxCategories,
    })
    for (const text of notes) note(text)
    const unused = sample.csv
      ? []
      : (['delimiter', 'header', 'headerRow', 'decimal'] as const).filter((option) => spec[option] !== undefined)
    for (const option of unused) say(spec, `${option} has no effect, because the rows are not CSV`)
    if (spec.columns && sample.names !== spec.columns) say(spec, 'columns has no effect, because the rows have keys')
    return readerOf(spec, table, startOfText(sample.skipLines), { rows: 0, badRows: 0 })
  }
}

/** Reports a note, or a warning if the run has no listener. */
function say({ onEvent }: StreamSpec, text: string): void {
  const message = shownText(text)
  if (onEvent) onEvent({ type: 'note', message })
  else warn(`stream: ${message}`)
}

function resumedReader(spec: StreamSpec, source: Source, saved: Bookmark): PieceReader {
  const { table, place, openLine } = saved
  const repeated = openLine?.predicted.length ?? 0
  const reader = readerOf({ ...spec, ...(spec.rows && { rows: spec.rows + repeated }) }, table, place, saved)
  if (source.continues) return reader
  if (openLine) reader.read({ kind: 'message', bytes: Buffer.from(openLine.base64, 'base64') })
  Object.assign(place, startOfText())
  return reader
}

function readerOf(spec: StreamSpec, table: StreamTable, place: TextPlace, { rows, badRows }: RowBatch['counts']): PieceReader {
  const onBadRow = (row: number, line: number | undefined, message: string): void =>
    spec.onEvent?.({ type: 'badRow', row, ...(line !== undefined && { line }), message: shownText(message) })
  const batch = new RowBatch(table, { rows, badRows }, rows + (spec.rows ?? Number.POSITIVE_INFINITY), onBadRow)
  const isFile = typeof spec.source === 'string' && spec.source !== '-' && !spec.follow && spec.queue === undefined
  batch.badRows = spec.badRows ?? (isFile ? 'stop' : 'empty')
  batch.onNewColumn = (name, row) =>
    say(
      spec,
      `column ${excerpt(name)} first appears in row ${row}, so it is ignored (to use it, start a new stream that has it in its first rows)`,
    )
  return new PieceReader(batch, place)
}

/** @throws {ConfigError} if the predictions cannot be written, or would overwrite the source */
function checkOutput({ source, output }: StreamSpec): void {
  if (typeof output !== 'string') return
  if (/\.(parquet|arrow|feather|xlsx|np[yz]|gz|zst|zip)$/i.test(output))
    throw new ConfigError(shownText(`stream: predictions are written as text — expected a .csv or .jsonl file, got ${output}`))
  requireWritable(output)
  const { path, fd } = source as { readonly path?: unknown; readonly fd?: unknown }
  const read = source === '-' ? 0 : typeof source === 'string' ? source : (path ?? fd)
  if ((typeof read === 'string' || typeof read === 'number') && isSameFile(read, output))
    throw new ConfigError(`stream: ${output} is the file that is read — expected another one as output, got the same`)
}

/** A resumed file is read again from the checkpoint on, so the predictions after it are removed. Other sources may never repeat those rows. */
function earlierOutput({ output }: StreamSpec, { continues }: Source, saved: Bookmark | undefined): EarlierOutput {
  if (typeof output !== 'string' || saved?.spec.output !== resolve(output)) return 'replace'
  return continues ? saved.outputBytes : 'append'
}
