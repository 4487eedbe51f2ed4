/** The driver of a prediction or an evaluation. It hands out the rows, and merges the results and the notes in the order of the rows. */
import { statSync } from 'node:fs'
import { availableCores, machineMemory } from '../../../base/memory/machine.ts'
import { present } from '../../../base/present.ts'
import { sumOf } from '../../../base/sums.ts'
import type { RowNotes } from '../../../data/preprocessing/row-notes.ts'
import type { DataProgress } from '../../../data/read-context.ts'
import { bytesOfSplit, type FileSplit } from '../../../data/readers/splits/file-split.ts'
import { runSplits, type SplitOutcome } from '../../../data/readers/splits/run-splits.ts'
import { callingThread } from '../../../data/splits/calling-thread.ts'
import type { ItemTask, TaskWorkers } from '../../../data/splits/task.ts'
import { type AnswerOptions, notesFor } from '../../../nn/inference/answerer.ts'
import type { FileContext } from '../file-reading.ts'
import type { Opened } from '../open-answerer.ts'
import type { AnswerTask, BlockItem, ItemResult, ModelInput, SplitItem } from './answer-task.ts'
import { DecidedFormats } from './decided-formats.ts'
import { sentBlock } from './sent-block.ts'
import { offerModel } from './sent-model.ts'
import type { Source } from './sources.ts'
import type { WorkerOptions } from '../../../run/options/spec.ts'
import { fabricOf } from '../../../fabric/host-choice.ts'
import type { DeviceChoice } from '../../../nn/device-choice.ts'

export interface JobProgress {
  /** `scan` is a pass before the predictions, which finds types or targets. */
  readonly stage: 'scan' | 'predict'
  readonly done: number
  readonly total: number
  /** The number of predicted rows. */
  readonly rows: number
}

export interface JobOptions {
  readonly spread: WorkerOptions
  readonly asked: AnswerOptions
  readonly signal?: AbortSignal | undefined
  readonly onGuess: (line: string) => void
  readonly onProgress?: (progress: JobProgress) => void
  /** Called when threads or processes start. */
  readonly onWorkers?: () => void
}

/** By default, the driver predicts blocks alone for this time, and for one more second per `bytesPerSecond` that workers must load. */
const [aloneMs, bytesPerSecond] = [1500, 2 ** 25]
/** Threads that the user has chosen take about this long to load the package and a model. A small table is predicted sooner. */
const threadStartMs = 700
/** A worker needs about this memory, and that of several copies of its model. */
const [workerBytes, modelCopies] = [2 ** 28, 5]

/** A note about a line, without its numbers. */
const causeOf = (text: string): string | undefined => (/\bline \d/.test(text) ? text.replaceAll(/\d+/g, '') : undefined)

export class RowJob implements AsyncDisposable {
  readonly opened: Opened
  readonly notes: RowNotes
  /** For the readers on the driver. */
  readonly context: FileContext
  /** The number of predicted rows of each input. */
  readonly rowsOf = new Map<string, number>()
  rows = 0
  readonly #options: JobOptions
  /** The guesses so far, and the causes of the notes about lines. */
  readonly #said = new Set<string>()
  #workers: TaskWorkers | undefined
  #offered: ReturnType<typeof offerModel> | undefined

  constructor(opened: Opened, options: JobOptions) {
    this.opened = opened
    this.notes = notesFor(opened.answerer)
    this.context = { notes: this.notes, onGuess: options.onGuess, ...present({ signal: options.signal }) }
    this.#options = options
  }

  get numWorkers(): number {
    return this.#workers?.count ?? 1
  }

  get device(): DeviceChoice['device'] {
    return this.#options.asked.network?.device
  }

  /** The options for further predictions on the driver. If the workers are on other hosts, it need not have a GPU. */
  get askedOfDriver(): AnswerOptions {
    const { asked } = this.#options
    return this.device === 'gpu' && this.#workers?.isLocal === false ? { ...asked, network: {} } : asked
  }

  /** Runs a task that needs no model on some splits. @param exact - Adds what the earlier splits have shown, for error messages */
  async *scan<Input, Split extends FileSplit, Value>(
    task: ItemTask<Input, Split, SplitOutcome<Value>>,
    input: Input,
    splits: readonly Split[],
    exact = (split: Split): Split => split,
  ): AsyncGenerator<{ readonly split: Split; readonly value: Value }> {
    const workers = await this.#start(splits.length)
    const advance = this.#progressOf('scan', splits)
    for await (const result of runSplits((batch) => workers.run(task, input, batch.values(), { signal: this.#options.signal }), splits, {
      exact,
    })) {
      advance(result.split)
      yield result
    }
  }

  /** Predicts all rows, and yields what the task makes of them. */
  async *answer<Input, Made>(task: AnswerTask<Input, Made>, input: Input, sources: readonly Source[]): AsyncGenerator<Made> {
    for (const group of alikeSources(sources)) {
      const splits = group.flatMap((source) => source.splits ?? [])
      const results = group[0].splits ? this.#ofSplits(task, input, splits) : this.#ofBlocks(task, input, this.#blocksOf(group))
      for await (const { made, rows, notes, guesses } of results) {
        for (const line of guesses) if (this.#isNew(line)) this.#options.onGuess(line)
        this.notes.merge({ ...notes, said: notes.said.filter((text) => this.#isNew(causeOf(text) ?? text)) })
        this.rows += rows
        if (rows > 0) yield made
      }
    }
  }

  #isNew(text: string): boolean {
    return this.#said.size < this.#said.add(text).size
  }

  async *#ofSplits<Input, Made>(task: AnswerTask<Input, Made>, input: Input, splits: SplitItem[]): AsyncGenerator<ItemResult<Made>> {
    const workers = await this.#start(splits.length)
    const whole = { ...input, ...this.#modelFor(workers) }
    const advance = this.#progressOf('predict', splits)
    let inFile = 0
    const rowsBefore = ({ path, pieces }: SplitItem) => ({ inTable: this.rowsOf.get(path) ?? 0, inFile: pieces[0].start > 0 ? inFile : 0 })
    const decided = new DecidedFormats()
    // A new note about a line needs the true number of that line.
    const hasNewCause = (said: readonly string[]) => said.map(causeOf).some((cause) => cause !== undefined && !this.#said.has(cause))
    const steering = {
      exact: (split: SplitItem) => ({ ...split, before: rowsBefore(split) }),
      accepts: ({ notes, formats }: ItemResult<Made>) => !hasNewCause(notes.said) && decided.wereKnown(formats),
    }
    // Workers would run ahead through a whole array, and their results would fill the memory of the driver.
    const run = (batch: readonly SplitItem[]) => workers.run(task, whole, decided.addedTo(batch), { signal: this.#options.signal })
    for await (const { split, value } of runSplits(run, splits, steering)) {
      const before = rowsBefore(split)
      this.rowsOf.set(split.path, before.inTable + value.rows)
      inFile = before.inFile + value.rows
      decided.add(value.formats)
      yield value
      advance(split)
    }
  }

  /** The size of a file does not tell how slow its model is. So the driver begins alone, and starts workers if that takes long. */
  async *#ofBlocks<Input, Made>(
    task: AnswerTask<Input, Made>,
    input: Input,
    blocks: AsyncGenerator<BlockItem>,
  ): AsyncGenerator<ItemResult<Made>> {
    const { signal } = this.#options
    const items = await this.#withDecodedFiles(blocks)
    const handle = await task.start({ ...input, ...this.#modelFor(callingThread) })
    // Only the time of the model counts, because the driver would still read all rows.
    let leftMs = this.#aloneMs()
    for await (const item of items) {
      const workers = leftMs > 0 ? callingThread : await this.#start()
      if (workers === callingThread) {
        const started = performance.now()
        const { value } = await handle(item)
        leftMs -= performance.now() - started
        yield value!
      } else {
        // The first worker uses the same GPU as the driver.
        if (this.device === 'gpu' && this.opened.kind === 'network') await this.opened.model.close()
        for await (const { value } of workers.run(task, { ...input, ...this.#modelFor(workers) }, this.#sent(item, items), { signal }))
          yield value!
      }
    }
  }

  #aloneMs(): number {
    const { spread } = this.#options
    if (this.#workers) return 0
    if (Object.values(spread).every((value) => value === 'auto')) return aloneMs + (1000 * modelBytes(this.opened)) / bytesPerSecond
    const isQuick = fabricOf(spread) === 'threads' && this.opened.kind !== 'network' && this.device !== 'gpu'
    return isQuick ? threadStartMs : 0
  }

  /** With one GPU, the driver is the only worker, so the other cores decode its files. */
  async #withDecodedFiles(items: AsyncGenerator<BlockItem>): Promise<AsyncGenerator<BlockItem>> {
    const { spread, asked, signal, onWorkers } = this.#options
    const { inputs } = this.opened.answerer
    if (this.device !== 'gpu' || inputs.kind !== 'files' || fabricOf(spread) !== 'threads') return items
    if ((typeof spread.workers === 'number' ? spread.workers : await this.#numGpus()) > 1) return items
    return (await import('./decode-ahead.ts')).decodeAhead(items, inputs.media, { form: asked.form, signal, onWorkers })
  }

  async *#sent(first: BlockItem, rest: AsyncIterable<BlockItem>) {
    const sent = (item: BlockItem) => ({ ...item, block: sentBlock(item.block, this.opened.answerer.inputs) })
    yield sent(first)
    for await (const item of rest) yield sent(item)
  }

  /** The progress assumes that later files are like the earlier ones. */
  async *#blocksOf(sources: readonly Source[]): AsyncGenerator<BlockItem> {
    let known = 0
    for (const [at, source] of sources.entries()) {
      const [{ path }, passed] = [source, known]
      const onProgress = ({ done, total = done }: DataProgress): void => {
        known = passed + total
        const expected = Math.round((known * sources.length) / (at + 1))
        this.#options.onProgress?.({ stage: 'predict', done: passed + done, total: expected, rows: this.rows })
      }
      let rows = 0
      for await (const read of source.blocks({ ...this.context, onProgress })) {
        yield { ...read, path, before: { inTable: rows, inFile: rows } }
        rows += read.block.rows
      }
      this.rowsOf.set(path, rows)
    }
  }

  #progressOf(stage: JobProgress['stage'], splits: readonly FileSplit[]): (finished: FileSplit) => void {
    const total = Math.round(sumOf(splits.map(bytesOfSplit)))
    let done = 0
    const report = (): void => this.#options.onProgress?.({ stage, done: Math.round(done), total, rows: this.rows })
    report()
    return (finished) => {
      done += bytesOfSplit(finished)
      report()
    }
  }

  async #start(numItems = Number.POSITIVE_INFINITY): Promise<TaskWorkers> {
    if (this.#workers) return this.#workers
    const { spread } = this.#options
    const fitting = Math.floor(machineMemory().freeBytes / (workerBytes + modelCopies * modelBytes(this.opened)))
    const isFree = fabricOf(spread) === 'threads' && typeof spread.workers !== 'number'
    const { startWorkers } = await import('../../../run/launch/start-workers.ts')
    this.#workers = startWorkers(
      isFree ? { ...spread, workers: Math.max(1, Math.min(availableCores(), fitting, numItems, await this.#numGpus())) } : spread,
    )
    if (this.#workers !== callingThread) this.#options.onWorkers?.()
    return this.#workers
  }

  /** By default, each GPU gets one worker, because every worker has its own copy of the model there. */
  async #numGpus(): Promise<number> {
    if (this.device !== 'gpu') return Number.POSITIVE_INFINITY
    return (await import('../../../nn/runtime/device/open-device.ts')).openDevices().length
  }

  #modelFor(workers: TaskWorkers): ModelInput {
    const { asked, signal } = this.#options
    if (workers === callingThread) return { model: this.opened, asked, signal }
    this.#offered ??= offerModel(this.opened, workers.isLocal)
    return { model: this.#offered.sent, asked }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.#offered
    await this.#workers?.[Symbol.asyncDispose]()
  }
}

function modelBytes({ kind, model, file }: Opened): number {
  return kind === 'network' ? 4 * model.model.numParameters : statSync(file!).size
}

/** Groups neighbours that all have splits, or all have none, so that workers do not wait between their files. */
export function alikeSources<Each extends Pick<Source, 'splits'>>(sources: readonly Each[]): Each[][] {
  const groups: Each[][] = []
  for (const [at, source] of sources.entries()) {
    if (at === 0 || !source.splits !== !sources[at - 1].splits) groups.push([])
    groups.at(-1)!.push(source)
  }
  return groups
}
