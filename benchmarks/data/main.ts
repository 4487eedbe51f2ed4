import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { type BenchContext, type BenchRow, interleave, type PythonAnswer, PythonPeer } from '../../dist/experiments/bench/bench.js'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = 'as the readers choose, but one for Parquet in pandas; processor time counts all of them'

const columns = 20
const words = ['red', 'green', 'blue', 'yellow', 'black']
/** The files that peers/tables.py writes. */
const parquetCases = [
  ['numbers', `Parquet, ${columns} numbers a row`],
  ['zstd', `Parquet with zstd, ${columns} numbers a row`],
  ['words', `Parquet, ${columns - 5} numbers and 5 words a row`],
  ['names', 'Parquet, 5 text columns with 5 to 50,000 different values'],
  ['ids', 'Parquet, 5 text columns, one of them different in every row'],
] as const

/** Compares reading CSV and Parquet with pandas: rows per second, processor time and peak memory. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const rows = context.quick ? 50_000 : 500_000
  const rounds = context.rounds ?? 7
  const folder = mkdtempSync(join(tmpdir(), 'tutti-data-'))
  const script = join(context.dir, 'peers/tables.py')
  const install = 'pip install pandas==3.1.2 pyarrow==26.0.1'
  const [numbers, mixed] = [join(folder, 'numbers.csv'), join(folder, 'mixed.csv')]
  try {
    await writeTable(numbers, rows, 0)
    await writeTable(mixed, rows, 5)
    const written = spawnSync(process.env['TUTTI_PYTHON'] || 'python3', [script, '--write', folder])
    for (const [title, file] of [
      [`CSV, ${columns} numbers a row`, numbers],
      [`CSV, ${columns - 5} numbers and 5 words a row`, mixed],
      ...(written.status === 0 ? parquetCases.map(([name, title]) => [title, join(folder, `${name}.parquet`)] as const) : []),
    ] as const) {
      context.log(`data: ${title}, ${rows.toLocaleString('en')} rows`)
      const { signal } = context
      const peer = await PythonPeer.start({ script, args: [file], install, signal })
      const own = await PythonPeer.start({
        script: join(context.dir, 'read.mjs'),
        args: [file],
        install: '',
        command: [process.execPath],
        signal,
      })
      if ('missing' in own) throw new Error(own.missing)
      const missing = 'missing' in peer ? peer.missing : undefined
      const note = missing === undefined ? {} : { note: missing }
      let [ours, theirs]: [PythonAnswer?, PythonAnswer?] = []
      const cpu = { ours: [] as number[], theirs: [] as number[] }
      const measured = await interleave(
        async () => {
          ours = await own.round(1)
          cpu.ours.push(Number(ours['cpu_seconds']) * 1000)
          return rows / ours.seconds_per_iteration
        },
        'missing' in peer
          ? undefined
          : async () => {
              theirs = await peer.round(1)
              cpu.theirs.push(Number(theirs['cpu_seconds']) * 1000)
              return rows / theirs.seconds_per_iteration
            },
        rounds,
        'higher',
      )
      yield { case: title, unit: 'rows/s', ...measured, peerName: 'pandas', ...note }
      // Reuses the same rounds to report their processor time.
      const take = (values: number[]) => () => values.shift() ?? Number.NaN
      const byProcessor = await interleave(take(cpu.ours), missing === undefined ? take(cpu.theirs) : undefined, rounds)
      yield { case: title, unit: 'ms of the processor', ...byProcessor, peerName: 'pandas', ...note }
      const [oursMiB, theirsMiB] = [ours, theirs].map((answer) => Number(answer?.['peak_bytes']) / 2 ** 20) as [number, number]
      const memory = missing === undefined ? { peer: theirsMiB, ratio: theirsMiB / oursMiB } : { peer: null, ratio: null }
      yield { case: title, unit: 'MiB of peak memory', ours: oursMiB, ...memory, spread: 0, peerName: 'pandas', ...note }
      if (!('missing' in peer)) {
        seen = peer.versions
        await peer.close()
      }
      const converting = file.endsWith('.parquet') && (await PythonPeer.start({ script, args: [file, '--rows'], install, signal }))
      if (converting && !('missing' in converting)) {
        const speedOf = (reader: PythonPeer) => async () => rows / (await reader.round(1)).seconds_per_iteration
        const equal = await interleave(speedOf(own), speedOf(converting), rounds, 'higher')
        yield { case: `${title}; both end in float32 rows`, unit: 'rows/s', ...equal, peerName: 'pandas and NumPy' }
        await converting.close()
      }
      await own.close()
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Writes numbers with up to four decimals. The last `numWords` columns contain text. */
async function writeTable(path: string, rows: number, numWords: number): Promise<void> {
  const file = createWriteStream(path)
  file.write(`${Array.from({ length: columns }, (_, c) => `c${c}`).join(',')}\n`)
  let state = 1
  const next = (): number => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return state / 2 ** 32
  }
  for (let row = 0; row < rows; row += 1000) {
    const lines = Array.from({ length: 1000 }, () =>
      Array.from({ length: columns }, (_, c) =>
        c < columns - numWords ? Math.round((next() - next()) * 30_000) / 10_000 : words[Math.floor(next() * words.length)],
      ).join(','),
    )
    if (!file.write(`${lines.join('\n')}\n`)) await once(file, 'drain')
  }
  file.end()
  await finished(file)
}
