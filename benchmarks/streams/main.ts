import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data, stream, type StreamSpec } from 'tutti'
import { type BenchContext, type BenchRow, interleave, PythonPeer } from '../../dist/experiments/bench/bench.js'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = 'one worker and its driver, whose processor times are added; river has one thread'

/** Both sides choose their first centres from these rows, so the scores of k-means leave them out. */
const seedingRows = 150

const cases = [
  { name: 'st-ogd, classes of SEA', id: 'sea', model: 'logistic', peerName: 'river LogisticRegression', spec: {} },
  { name: 'st-ogd, values of friedman', id: 'friedman', model: 'linear', peerName: 'river LinearRegression', spec: {} },
  { name: 'st-vfdt, classes of SEA', id: 'sea', model: 'tree', peerName: 'river HoeffdingTreeClassifier', spec: { system: 'st-vfdt' } },
  { name: 'st-vfdt, waves', id: 'waveform-21', model: 'tree', peerName: 'river HoeffdingTreeClassifier', spec: { system: 'st-vfdt' } },
  {
    name: 'ad-hst, anomalies among blobs',
    id: 'blobs-anomaly',
    model: 'anomalies',
    peerName: 'river HalfSpaceTrees',
    spec: { system: 'ad-hst', target: 'y', systemOptions: { variant: 'river', nTrees: 10, height: 8 } },
  },
  {
    name: 'st-kmeans, moving blobs',
    id: 'moving-blobs',
    model: 'kmeans',
    peerName: 'river KMeans',
    spec: { target: 'none', ignore: ['y'], systemOptions: { k: 5, decay: 0.8, prepare: false } },
  },
] as const

/** Writes generated rows as CSV, with the target `y` last. */
async function csvOf(id: (typeof cases)[number]['id'], rows: number): Promise<{ header: string; lines: string }> {
  const { features, target } = await data.load(id, { rows, testRows: 0 })
  const [values, targets] = [features.values, target?.values ?? []]
  const width = values.length / rows
  const cellsOf = (row: number): number[] => [...values.subarray(row * width, (row + 1) * width), targets[row] as number]
  const lines = Array.from({ length: rows }, (_, row) => `${cellsOf(row).map((value) => Math.round(1e4 * value) / 1e4)}\n`)
  return { header: `${Array.from({ length: width }, (_, column) => `x${column}`)},y\n`, lines: lines.join('') }
}

/** The largest resident memory of this process during the first tenth of a long stream, and during all of it, in MB. */
async function memoryOf(rows: number, out: string): Promise<{ early: number; peak: number }> {
  const blockRows = 2000
  const { header, lines } = await csvOf('sea', blockRows)
  const block = Buffer.from(lines)
  const memory = { early: 0, peak: 0 }
  function* source(): Generator<Buffer> {
    yield Buffer.from(header)
    for (let done = 0; done < rows; done += blockRows) {
      memory.peak = Math.max(memory.peak, process.memoryUsage.rss() / 1e6)
      if (done <= rows / 10) memory.early = memory.peak
      yield block
    }
  }
  await stream({ source: source(), out })
  return memory
}

/** The score without the first `seedingRows`. */
async function afterSeeding(options: StreamSpec, rows: number): Promise<number> {
  return Number((await stream({ ...options, rows, window: rows - seedingRows })).windowScore)
}

/** Measures rows per second of processor time, from the CSV file to the score, and the memory of a long stream. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const [comparedRows, repeats, longRows] = context.quick ? [2000, 5, 200_000] : [20_000, 25, 10_000_000]
  const folder = mkdtempSync(join(tmpdir(), 'tutti-streams-'))
  try {
    context.log(`streams: memory of ${longRows.toLocaleString('en')} rows`)
    const memory = await memoryOf(longRows, join(folder, 'run'))
    for (const { name, id, model, peerName, spec } of cases) {
      context.log(`streams: ${name}`)
      const { header, lines } = await csvOf(id, comparedRows)
      const source = join(folder, `${id}.csv`)
      writeFileSync(source, header + lines.repeat(repeats))
      const options: StreamSpec = { source, ...spec }
      const ours = async (): Promise<number> => {
        const before = process.cpuUsage()
        const { rows } = await stream(options)
        const { user, system } = process.cpuUsage(before)
        return (1e6 * rows) / (user + system)
      }
      const script = join(context.dir, 'peers/river_stream.py')
      const peer = await PythonPeer.start({ script, args: [model, source], install: 'pip install river==0.27.0', signal: context.signal })
      await using other = 'missing' in peer ? undefined : peer
      let answer: Readonly<Record<string, unknown>> = {}
      const theirs = async (): Promise<number> => {
        const found = await other!.round(comparedRows)
        answer = found
        return 1 / found.seconds_per_iteration
      }
      const measured = await interleave(ours, other && theirs, context.rounds ?? 3, 'higher')
      const { score: ofAll, config } = await stream({ ...options, rows: comparedRows })
      const score = model === 'kmeans' ? await afterSeeding(options, comparedRows) : ofAll
      const scores = `${config.metric.name} on the same rows ${score?.toFixed(4)}, theirs ${Number(answer['score']).toFixed(4)}`
      yield { case: name, unit: 'rows a processor second', ...measured, peerName, note: 'missing' in peer ? peer.missing : scores }
      seen = { ...seen, ...other?.versions }
      if (model !== 'logistic') continue
      const peak = other ? Number(answer['peak_bytes']) / 1e6 : null
      const note = `${memory.early.toFixed(0)} MB after a tenth of the rows; theirs after ${comparedRows.toLocaleString('en')} rows`
      const ratio = peak === null ? null : peak / memory.peak
      yield {
        case: `memory of ${longRows.toLocaleString('en')} rows`,
        unit: 'MB',
        ours: memory.peak,
        peer: peak,
        peerName,
        ratio,
        spread: 0,
        note,
      }
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
