/** Commands whose output cannot be written, or whose terminal was closed. */
import { spawnSync } from 'node:child_process'
import { closeSync, existsSync, mkdtempSync, openSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { startCommand } from './start-command.ts'

const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))
const folder = () => join(mkdtempSync(join(tmpdir(), 'tutti-output-')), 'run')

describe.skipIf(!existsSync('/dev/full'))('standard output on a full disk', () => {
  it.each([
    [['systems'], 1, /^tutti: standard output: the result cannot be printed — ENOSPC [^\n]*\n$/],
    [['systems', '--json'], 1, /^tutti: standard output: [^\n]*\n$/],
    [['systems', '--nothing'], 2, /^tutti: unknown option '--nothing'[^\n]*\n$/],
  ])('%j ends with one line and code %i', (args, code, line) => {
    const full = openSync('/dev/full', 'w')
    const { status, stderr } = spawnSync(process.execPath, [main, ...args], { stdio: ['ignore', full, 'pipe'], encoding: 'utf8' })
    closeSync(full)
    expect([status, stderr]).toEqual([code, expect.stringMatching(line)])
  })
})

describe('a closed terminal', () => {
  it('stops the run at a common step and saves it, although nothing reads the output', async () => {
    const out = folder()
    const endless = ['--workload', 'mlp/waveform', '--steps', '10000000', '--evaluate-every', '50']
    const command = startCommand(['run', ...endless, '--workers', '2', '--out', out])
    await command.says('accuracy')
    command.child.stdout!.destroy()
    command.child.stderr!.destroy()
    // Both the shell and the operating system may send SIGHUP.
    command.child.kill('SIGHUP')
    command.child.kill('SIGHUP')
    expect(await command.ended).toBe(130)
    const { status, steps, checkpoint } = readRun(out).summary
    expect([status, checkpoint]).toEqual(['interrupted', join(out, 'checkpoint')])
    expect(steps).toBeGreaterThan(0)
    expect(existsSync(join(out, 'model.onnx'))).toBe(true)
  })
})
