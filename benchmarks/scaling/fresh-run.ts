import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { RunRow } from '../../dist/engine/records/summary.js'

/** Runs `tutti run` in a new process. @param dir - The folder of the benchmark @throws with the last line of the command's errors */
export async function freshRun(dir: string, flags: string): Promise<RunRow & { readonly queuedShare: number }> {
  const out = mkdtempSync(join(tmpdir(), 'tutti-scaling-'))
  const args = [join(dir, '../../dist/cli/main.js'), 'run', ...flags.split(' '), '--json', '--out', out]
  try {
    const { stdout } = await promisify(execFile)(process.execPath, args, { maxBuffer: 2 ** 26 })
    return JSON.parse(stdout)
  } catch (error) {
    throw new Error((error as Error).message.trim().split('\n').at(-1))
  } finally {
    rmSync(out, { recursive: true, force: true })
  }
}
