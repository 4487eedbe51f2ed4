/** With any content in a file of the run folder, the run either resumes or names that file in a one-line error. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { fc } from '../property.ts'
import { runCli } from '../../dist/cli/program.js'

const home = mkdtempSync(join(tmpdir(), 'tutti-damaged-'))
afterAll(() => rmSync(home, { recursive: true }))

async function run(...args: readonly string[]): Promise<{ readonly exitCode: number; readonly stderr: string }> {
  let stderr = ''
  const exitCode = await runCli(['run', ...args], {
    stdout: { write: () => true },
    stderr: { write: (text) => (stderr += text) },
    endNow: () => {},
  })
  return { exitCode, stderr }
}

it('a run resumes, or names the damaged file', { timeout: 120_000 }, async () => {
  const whole = join(home, 'whole')
  expect(await run('--workload', 'ols/linear-small', '--rows', '100', '--out', whole)).toMatchObject({ exitCode: 0 })
  const files = readdirSync(whole, { recursive: true, encoding: 'utf8' }).filter((name) => statSync(join(whole, name)).isFile())
  const text = fc.oneof(fc.constantFrom('', 'null', '3', '[]', '{}'), fc.json({ maxDepth: 1 }))
  const damage = fc.oneof(text, fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }))
  await fc.assert(
    fc.property(fc.constantFrom(...files, 'running.json'), damage, async (name, how) => {
      const dir = mkdtempSync(join(home, 'run-'))
      cpSync(whole, dir, { recursive: true })
      const path = join(dir, name)
      const bytes = name === 'running.json' ? Buffer.alloc(0) : readFileSync(path)
      writeFileSync(path, typeof how === 'string' ? `${how}\n` : bytes.subarray(0, how * bytes.length))
      const { exitCode, stderr } = await run('--resume', dir)
      if (exitCode === 0) return
      expect(exitCode, stderr).toBe(2)
      expect(stderr.match(/^tutti: .*$/gm)).toEqual([expect.stringContaining(basename(name))])
      expect(stderr).not.toMatch(/internal error|Cannot /)
    }),
    { numRuns: 16, seed: 1 },
  )
})
