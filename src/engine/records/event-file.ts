/** Writes the metrics of a run as an event file of TensorBoard: protobuf messages in the frames of TFRecord. */
import { appendFileSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import zlib from 'node:zlib'
import type { BinaryWriter } from '@bufbuild/protobuf/wire'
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

const wireTypes = { varint: 0, double: 1, bytes: 2, float: 5 } as const

/** The number and the wire type of each field, from TensorBoard's event.proto and summary.proto. */
const fields = {
  wallTime: [1, wireTypes.double],
  step: [2, wireTypes.varint],
  fileVersion: [3, wireTypes.bytes],
  summary: [5, wireTypes.bytes],
  sessionLog: [7, wireTypes.bytes],
  status: [1, wireTypes.varint],
  value: [1, wireTypes.bytes],
  name: [1, wireTypes.bytes],
  scalar: [2, wireTypes.float],
} as const

const sessionStart = 1

/** The event file of one run. It never throws, because a run must not fail for its curves. */
export class EventFile {
  readonly #config: RunConfig
  readonly #startSeconds: number
  #path: string | undefined

  /** Makes the file in `dir` contain exactly these rows, and the score of `summary`. */
  constructor(dir: string, config: RunConfig, rows: readonly MetricRow[], summary?: RunSummary) {
    this.#config = config
    this.#startSeconds = Date.parse(config.startedAt) / 1000
    try {
      const first = frame(
        this.#begin(0)
          .tag(...fields.fileVersion)
          .string('brain.Event:2'),
      )
      // `SessionLog.START` makes TensorBoard forget the points of earlier files.
      const start = frame(
        this.#begin(0)
          .tag(...fields.sessionLog)
          .fork()
          .tag(...fields.status)
          .int32(sessionStart)
          .join(),
      )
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
    const event = this.#begin(seconds)
      .tag(...fields.step)
      .int64(step)
      .tag(...fields.summary)
      .fork()
    for (const [name, value] of Object.entries(scalars))
      if (Number.isFinite(value))
        event
          .tag(...fields.value)
          .fork()
          .tag(...fields.name)
          .string(name)
          .tag(...fields.scalar)
          .float(Math.fround(value!))
          .join()
    return frame(event.join())
  }

  /** The time of an event follows the train clock, so TensorBoard's relative axis shows the training time. */
  #begin(seconds: number): BinaryWriter {
    return newWriter()
      .tag(...fields.wallTime)
      .double(this.#startSeconds + seconds)
  }
}

const isNetwork = ({ options }: RunConfig): boolean => options['optimizer'] !== undefined

let wire: typeof import('@bufbuild/protobuf/wire') | undefined

function newWriter(): BinaryWriter {
  wire ??= createRequire(import.meta.url)('@bufbuild/protobuf/wire') as typeof import('@bufbuild/protobuf/wire')
  return new wire.BinaryWriter()
}

/** Finishes an event, and puts its length before it. The length and the event each have a checksum. */
function frame(writer: BinaryWriter): Buffer {
  const event = writer.finish()
  const bytes = Buffer.allocUnsafe(event.length + 16)
  bytes.writeBigUInt64LE(BigInt(event.length), 0)
  bytes.writeUInt32LE(maskedChecksum(bytes.subarray(0, 8)), 8)
  bytes.set(event, 12)
  bytes.writeUInt32LE(maskedChecksum(event), 12 + event.length)
  return bytes
}

/** The types of Node do not have this function yet. */
const { crc32c } = zlib as typeof zlib & { crc32c: typeof zlib.crc32 }

/** TFRecord rotates the checksum and adds a constant. */
function maskedChecksum(bytes: Uint8Array): number {
  const sum = crc32c(bytes)
  return (((sum >>> 15) | (sum << 17)) + 0xa282ead8) >>> 0
}
