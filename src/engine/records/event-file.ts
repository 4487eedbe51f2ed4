/** Writes the metrics of a run as an event file of TensorBoard: protobuf messages in the frames of TFRecord. */
import { appendFileSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFile } from '../../base/files/replace-file.ts'
import type { MetricRow, RunConfig, RunSummary } from './record.ts'

const allFilesIn = (dir: string): string[] => readdirSync(dir).filter((name) => /^events\.out\.tfevents\.\d+\.tutti$/.test(name))

/** The files that have events. */
export const eventFilesIn = (dir: string): string[] => allFilesIn(dir).filter((name) => statSync(join(dir, name)).size > 0)

const mostEmptyFiles = 5

/** Empties these files, because the Python loader of a running TensorBoard never gets past a deleted one. */
export function emptyEventFiles(dir: string, names: readonly string[]): void {
  for (const name of names) replaceFile(join(dir, name), new Uint8Array())
  for (const name of allFilesIn(dir).sort().slice(0, -mostEmptyFiles)) rmSync(join(dir, name), { force: true })
}

/** The event file of one run. It never throws, because a run must not fail for its curves. */
export class EventFile {
  readonly #config: RunConfig
  readonly #startSeconds: number
  readonly #scalars = new Map<string, Buffer>()
  #path: string | undefined

  /** Makes the file in `dir` contain exactly these rows, and the score of `summary`. */
  constructor(dir: string, config: RunConfig, rows: readonly MetricRow[], summary?: RunSummary) {
    this.#config = config
    this.#startSeconds = Date.parse(config.startedAt) / 1000
    try {
      const first = frame([time(this.#startSeconds), field(3, Buffer.from('brain.Event:2'))])
      // `SessionLog.START` makes TensorBoard forget the points of earlier files.
      const start = frame([time(this.#startSeconds), field(7, Buffer.from([0x08, 1]))])
      const wanted = Buffer.concat([first, start, ...rows.map((row) => this.#eventOf(row)), ...this.#scoreOf(summary)])
      const names = eventFilesIn(dir)
      const written = names.length === 1 ? readFileSync(join(dir, names[0]!)) : undefined
      if (written?.equals(wanted.subarray(0, written.length))) {
        this.#path = join(dir, names[0]!)
        appendFileSync(this.#path, wanted.subarray(written.length))
        return
      }
      // A running TensorBoard reads only what is appended, or files with later names. A run may replace another within a second.
      const later = allFilesIn(dir).map((name) => Number(name.split('.')[3]) + 1)
      const path = join(dir, `events.out.tfevents.${Math.max(Date.parse(config.startedAt), ...later)}.tutti`)
      emptyEventFiles(dir, names)
      replaceFile(path, wanted)
      this.#path = path
    } catch {
      // metrics.jsonl has the same rows, and its failure is reported.
    }
  }

  append(rows: readonly MetricRow[]): void {
    try {
      if (this.#path !== undefined) appendFileSync(this.#path, Buffer.concat(rows.map((row) => this.#eventOf(row))))
    } catch {
      // The end of the run writes the file again.
    }
  }

  #eventOf(row: MetricRow): Buffer {
    const { metric } = this.#config
    if (row.kind === 'evaluation')
      return this.#event(row.step, row.time, { [`${row.split}/loss`]: row.loss, [`${row.split}/${metric.name}`]: row.metric })
    // Only networks have a learning rate. Other systems report their main metric as `loss`.
    const name = row.acting ? 'return' : row.learningRate === undefined && !isNetwork(this.#config) ? `step ${metric.name}` : 'loss'
    const others = { 'train/learning rate': row.learningRate, 'acting/return': row.acting?.trainingReturn }
    return this.#event(row.step, row.time, { [`train/${name}`]: row.loss, ...others, 'acting/policy lag': row.acting?.policyLag })
  }

  #scoreOf(summary: RunSummary | undefined): Buffer[] {
    const score = summary?.score
    return score ? [this.#event(summary.steps, summary.trainSeconds, { [`final/${score.on} ${score.name}`]: score.value })] : []
  }

  #event(step: number, seconds: number, scalars: Readonly<Record<string, number | undefined>>): Buffer {
    const values: Buffer[] = []
    for (const tag in scalars) if (Number.isFinite(scalars[tag])) values.push(this.#scalar(tag, scalars[tag]!))
    const stepAndLength = Buffer.from([0x10, ...varint(step), 0x2a, ...varint(bytesIn(values))])
    return frame([time(this.#startSeconds + seconds), stepAndLength, ...values])
  }

  /** The next call with this tag overwrites the result. */
  #scalar(tag: string, value: number): Buffer {
    const bytes = this.#scalars.getOrInsertComputed(tag, () => field(1, Buffer.from([...field(1, Buffer.from(tag)), 0x15, 0, 0, 0, 0])))
    bytes.writeFloatLE(value, bytes.length - 4)
    return bytes
  }
}

const isNetwork = ({ options }: RunConfig): boolean => options['optimizer'] !== undefined

/** The time of an event follows the train clock, so TensorBoard's relative axis shows the training time. */
function time(seconds: number): Buffer {
  const bytes = Buffer.allocUnsafe(9)
  bytes[0] = 0x09
  bytes.writeDoubleLE(seconds, 1)
  return bytes
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))]
}

const field = (number: number, bytes: Buffer): Buffer => Buffer.concat([Buffer.from([8 * number + 2, ...varint(bytes.length)]), bytes])

const bytesIn = (fields: readonly Buffer[]): number => fields.reduce((sum, { length }) => sum + length, 0)

/** Room for the length of an event with its checksum, and for the checksum of the event. */
const [head, tail] = [Buffer.alloc(12), Buffer.alloc(4)]

function frame(fields: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat([head, ...fields, tail])
  const end = bytes.length - tail.length
  bytes.writeUInt32LE(end - head.length, 0)
  bytes.writeUInt32LE(maskedChecksum(bytes, 0, 8), 8)
  bytes.writeUInt32LE(maskedChecksum(bytes, head.length, end), end)
  return bytes
}

/** CRC-32C, which is not the checksum of zlib. TFRecord rotates it and adds a constant. */
function maskedChecksum(bytes: Uint8Array, start: number, end: number): number {
  let sum = -1
  for (let at = start; at < end; at++) {
    sum ^= bytes[at]!
    for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (0x82f63b78 & -(sum & 1))
  }
  return (((~sum >>> 15) | (~sum << 17)) + 0xa282ead8) >>> 0
}
