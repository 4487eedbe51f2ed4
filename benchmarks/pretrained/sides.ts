/** Runs the scripts of tutti and of Python. Every round is a new process. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { loadPretrained } from 'tutti'
import { type BenchContext, type BenchRow, cacheFolder, median, relativeSpread } from '../../dist/experiments/bench/bench.js'

const execute = promisify(execFile)

export const threads = '1 each'

const found: Record<string, string> = {}
export const versions = () => found

const python = process.env['TUTTI_PYTHON'] || 'python3'
export const install = 'pip install torch==2.13.0 transformers peft'
export const smolLm2 = 'HuggingFaceTB/SmolLM2-135M-Instruct'

/** The numbers that a script prints, by name. */
export type Numbers = Readonly<Record<string, number>>

export interface Bench extends BenchContext {
  readonly hasPeer: boolean
}

/** Finds out whether Python has the libraries. */
export async function benchOf(context: BenchContext): Promise<Bench> {
  const script = 'import importlib.metadata as m; [m.version(name) for name in ("torch", "transformers", "peft")]'
  const hasPeer = await execute(python, ['-c', script]).then(
    () => true,
    () => false,
  )
  return { ...context, hasPeer }
}

/** One row, and how it is read from the output of the scripts. Lower is better. */
export interface Measure extends Pick<BenchRow, 'case' | 'unit'> {
  of(numbers: Numbers): number
}

/** A script and its arguments. */
type Script = readonly [string, ...string[]]

/** Runs both scripts in turn. Each round gives a value for all rows. */
export async function* compared(
  bench: Bench,
  model: string,
  rows: readonly Measure[],
  own: Script,
  other: Script,
  peerName: string,
): AsyncGenerator<BenchRow> {
  const kept = bench.kept.filter((row) => rows.some((each) => each.case === row.case))
  if (kept.length === rows.length) return yield* kept
  // The download is not measured.
  await loadPretrained(`hf:${model}`, { signal: bench.signal })
  const hasPeer = bench.hasPeer || !other[0].endsWith('.py')
  const [ours, theirs]: [Numbers[], Numbers[]] = [[], []]
  for (let round = 0; round < (bench.rounds ?? 3); round++) {
    bench.log(`pretrained: ${rows[0]!.case}, round ${round + 1}`)
    ours.push(await numbersOf(bench, own))
    if (hasPeer) theirs.push(await numbersOf(bench, other))
  }
  const [ownLoss = 0, otherLoss = ownLoss] = [ours[0]?.['firstLoss'], theirs[0]?.['firstLoss']]
  if (Math.abs(ownLoss - otherLoss) > 1e-3) throw new Error(`bench: the sides differ — expected the loss ${otherLoss}, got ${ownLoss}`)
  for (const { of, ...row } of rows) {
    const ratios = theirs.map((numbers, round) => of(numbers) / of(ours[round]!))
    const peer = hasPeer ? { peer: median(theirs.map(of)), ratio: median(ratios) } : { peer: null, ratio: null, note: install }
    yield { ...row, ours: median(ours.map(of)), peerName, ...peer, spread: relativeSpread(hasPeer ? ratios : ours.map(of)) }
  }
}

export async function numbersOf({ dir, signal }: Bench, [script, ...args]: Script): Promise<Numbers> {
  // Without this, both libraries ask the hub for newer files, which is not what is measured.
  const env = { ...process.env, ...(/first[-_]step/.test(script) && { HF_HUB_OFFLINE: '1' }) }
  const { stdout } = await execute(script.endsWith('.py') ? python : process.execPath, [join(dir, script), ...args], { signal, env })
  // gloo prints its own lines first.
  const { versions: used, ...numbers } = JSON.parse(stdout.slice(stdout.search(/^\{/m))) as Readonly<Record<string, unknown>>
  Object.assign(found, used)
  return numbers as Numbers
}

export function dataFile(bench: Bench, name: string): string | undefined {
  const roots = [...(process.env['TUTTI_DATA'] ?? '').split(delimiter), 'data', '../shared/data', cacheFolder()]
  const path = roots.map((root) => join(root, name)).find(existsSync)
  if (path === undefined) bench.log(`pretrained: the rows that need ${name} are left out (put it below a folder of TUTTI_DATA)`)
  return path
}
