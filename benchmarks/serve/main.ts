import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { data } from 'tutti'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { Pool } from 'undici'
import { freePort } from '../../dist/sites/local-group.js'
import { target, writeCsv } from '../sites/rows.ts'

export const threads = 'one core for each server'
let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen

const program = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))
const connections = 16
const peerName = 'FastAPI and scikit-learn'

/** Compares the requests per second of two servers, and follows the memory of tutti's. */
export async function* run({ dir, log, quick, rounds = 5, signal }: BenchContext): AsyncGenerator<BenchRow> {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-serve-'))
  try {
    const file = writeCsv(join(folder, 'adult.csv'), await data.load('adult', quick ? { rows: 3000 } : {}))
    const rows = recordsOf(file)
    for (const model of ['logistic-regression', 'hist-gradient-boosting']) {
      log(`serve: ${model}`)
      const set = model === 'logistic-regression' ? [] : ['--set', 'early-stopping=false']
      const out = join(folder, model)
      execFileSync(process.execPath, [program, 'fit', file, '--target', target, '--estimator', model, ...set, '--out', out, '--quiet'])
      using ours = (await startServer((port) => [process.execPath, program, 'serve', out, '--port', port, '--json'], signal))!
      const python = process.env['TUTTI_PYTHON'] || 'python3'
      using peer = await startServer((port) => [python, join(dir, 'peers/service.py'), file, target, model, port], signal)
      seen = peer?.said ?? {}
      for (const size of [1, 100]) {
        const bodies = Array.from({ length: 25 }, (_, at) => JSON.stringify(rows.slice(at * size, (at + 1) * size)))
        const rates: [number[], number[]] = [[], []]
        // The first round warms both servers up.
        for (let round = 0; round <= (quick ? 1 : rounds); round++)
          for (const [side, server] of [ours, peer].entries())
            if (server)
              rates[side]![Math.max(0, round - 1)] = await server.load((at) => bodies[at % bodies.length]!, { ms: quick ? 300 : 2000 })
        yield compared(`${model}, ${size === 1 ? 'one row' : `${size} rows`} in a request`, ...rates)
      }
      // Each request has a new category, so that anything that remembers requests would grow.
      const unseen = (at: number): string => JSON.stringify([{ ...rows[at % rows.length], occupation: `job ${performance.now()} ${at}` }])
      for (const [title, requests] of [
        ['20,000', 20_000],
        ['100,000 more', 100_000],
        ['another 100,000', 100_000],
      ] as const) {
        await ours.load(unseen, { requests: quick ? requests / 100 : requests })
        const alone = { peer: null, peerName: 'nothing', ratio: null, spread: 0 }
        yield { case: `${model}, memory after ${title} requests`, unit: 'MiB', ours: ours.residentBytes() / 2 ** 20, ...alone }
      }
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function recordsOf(file: string): Record<string, unknown>[] {
  const [names, ...lines] = readFileSync(file, 'utf8')
    .split('\n', 3001)
    .map((line) => line.split(',').slice(0, -1))
  return lines.map((cells) => Object.fromEntries(cells.map((text, at) => [names![at], Number.isNaN(Number(text)) ? text : Number(text)])))
}

function compared(title: string, ours: number[], peers: number[]): BenchRow {
  const row = { case: title, unit: 'requests/s', ours: median(ours), peerName }
  const note = "FastAPI did not start: pip install scikit-learn==1.9.1 pandas fastapi 'uvicorn[standard]'"
  if (peers.length === 0) return { ...row, peer: null, ratio: null, spread: relativeSpread(ours), note }
  const ratios = ours.map((rate, round) => rate / peers[round]!)
  return { ...row, peer: median(peers), ratio: median(ratios), spread: relativeSpread(ratios) }
}

/** Starts a server on the first core. Undefined if it ends before it has printed its line of JSON. */
async function startServer(commandFor: (port: string) => string[], signal: AbortSignal) {
  const port = await freePort()
  const child = spawn('taskset', ['-c', '0', ...commandFor(String(port))], { stdio: ['ignore', 'pipe', 'ignore'], signal })
  const [line] = await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])
  if (!(line instanceof Buffer)) return undefined
  const pool = new Pool(`http://127.0.0.1:${port}`, { connections })
  const post = (body: string) => pool.request({ path: '/predict', method: 'POST', body, headers: { 'content-type': 'application/json' } })
  while (
    !(await pool.request({ path: '/', method: 'GET' }).then(
      ({ body }) => body.dump().then(() => true),
      () => false,
    ))
  )
    await pause(100, undefined, { signal })
  return {
    said: JSON.parse(line.toString()) as Record<string, string>,
    /** Keeps all connections busy. Returns the requests per second. */
    async load(
      bodyOf: (request: number) => string,
      { ms = Number.POSITIVE_INFINITY, requests = Number.POSITIVE_INFINITY },
    ): Promise<number> {
      const started = performance.now()
      let sent = 0
      async function client(): Promise<void> {
        while (sent < requests && performance.now() - started < ms) {
          const { statusCode, body } = await post(bodyOf(sent++))
          const text = await body.text()
          if (statusCode !== 200) throw new Error(`serve: status ${statusCode}: ${text}`)
        }
      }
      await Promise.all(Array.from({ length: connections }, client))
      return (1000 * sent) / (performance.now() - started)
    },
    residentBytes: () => 1024 * Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))![1]),
    [Symbol.dispose](): void {
      void pool.destroy()
      child.kill()
    },
  }
}
