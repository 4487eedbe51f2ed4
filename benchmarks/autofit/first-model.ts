/** Measures the time from the start of `tutti fit` until its first model is saved, on the first 2,000 rows of each mixed table. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { type BenchContext, type BenchRow, mean, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { findData, mixedTables } from './mixed-tables.ts'

export async function* timeFirstModels({ dir, signal }: BenchContext, seeds: readonly number[]): AsyncGenerator<BenchRow> {
  for (const [id, { file, target, task, ignore = [], holdsOutLast }] of mixedTables) {
    const path = findData(file)
    if (path === undefined || holdsOutLast) continue
    const columns = ['--target', target, '--task', task, ...(ignore.length > 0 ? ['--ignore', ignore.join()] : [])]
    const command = [join(dir, '../../dist/cli/main.js'), 'fit', path, '--rows', '2000', ...columns]
    const seconds: number[] = []
    for (const seed of seeds) seconds.push(await secondsUntilModel([...command, '--seed', String(seed)], signal))
    yield {
      case: `first model for ${id}`,
      unit: 's',
      ours: mean(seconds),
      peer: null,
      peerName: 'none',
      ratio: null,
      spread: relativeSpread(seconds) || 0,
    }
  }
}

async function secondsUntilModel(command: readonly string[], signal: BenchContext['signal']): Promise<number> {
  const out = mkdtempSync(join(tmpdir(), 'tutti-autofit-'))
  const started = performance.now()
  const child = spawn(process.execPath, [...command, '--out', out], { stdio: 'ignore' })
  const closed = once(child, 'close')
  try {
    while (!existsSync(join(out, 'model.safetensors'))) {
      if (child.exitCode !== null || child.signalCode !== null) throw new Error(`autofit: no model was saved by ${command.join(' ')}`)
      await setTimeout(20, undefined, { signal })
    }
    return (performance.now() - started) / 1000
  } finally {
    child.kill('SIGKILL')
    await closed
    rmSync(out, { recursive: true, force: true })
  }
}
