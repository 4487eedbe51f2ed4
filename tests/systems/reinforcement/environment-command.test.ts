import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { tutti } from '../../cli/run-command.ts'
import { slow } from '../../slow.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-environment-'))
afterAll(() => rmSync(folder, { recursive: true }))

const example = fileURLToPath(new URL('../../../examples/my-environment.ts', import.meta.url))

/** A JavaScript file with an environment whose step runs `code`. */
function fileWith(name: string, code: string, fields = ''): string {
  const instance = `{ terminated: false, truncated: false, reset(into) { into.fill(0) },\nstep(action, into) { ${code} } }`
  writeFileSync(join(folder, name), `export default { id: 'mine', observation: [1], actions: 2, make: () => (${instance}), ${fields} }`)
  return join(folder, name)
}

describe('tutti environment', () => {
  it('lists the environments, and the manual names those for one agent', async () => {
    const listed = JSON.parse((await tutti('environment', '--json')).stdout) as { id: string; players?: number }[]
    expect(listed).toContainEqual({ id: 'minatar/breakout', title: expect.any(String), observation: [4, 10, 10], actions: 3 })
    expect((await tutti('environment', 'list')).stdout).toMatch(/^pendulum .* 3 +1 continuous +-200$/m)
    const page = readFileSync(new URL('../../../docs/environments.md', import.meta.url), 'utf8')
    expect(listed.filter(({ id, players }) => players === undefined && !page.includes(`\`${id}\``))).toEqual([])
  })

  it('passes the example', async () => {
    const { exitCode, stdout } = await tutti('environment', 'check', example)
    expect([exitCode, stdout]).toEqual([
      0,
      expect.stringMatching(/^corridor passed all checks\n.*random policy +return [\d.]+ .*steps\/s/s),
    ])
  })

  it.each([
    ['throws.mjs', 'throw new Error("no\\nway")', 'step 1 of an episode threw Error: no', 'correct throws.mjs, line 2'],
    ['loops.mjs', 'for (;;) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)', 'did not return within 3 s', 'endless loop'],
    ['exits.mjs', 'process.exit(0)', 'step ended the process', 'process.exit'],
  ])('fails %s with a fix', slow, async (name, code, problem, fix) => {
    const timeout = name === 'loops.mjs' ? '3' : '100'
    const { exitCode, stdout } = await tutti('environment', 'check', fileWith(name, code), '--timeout', timeout, '--json')
    expect(exitCode).toBe(1)
    const problems = [{ problem: expect.stringContaining(problem), fix: expect.stringContaining(fix) }]
    expect(JSON.parse(stdout)).toMatchObject({ passed: false, problems })
  })

  it.each([
    [() => 'minatar/brekout', 'did you mean minatar/breakout'],
    [() => 'CartPole-v1', 'did you mean cart-pole'],
    [() => 'grid/lava-33', 'expected 5 to 32'],
    [() => './missing.ts', 'no such file'],
    [() => fileWith('shape.mjs', '', 'observation: 4'), 'observation cannot be used'],
    [() => fileWith('top.mjs', '', 'title: missing'), 'missing is not defined'],
  ])('rejects wrong input in one line (%#)', slow, async (name, message) => {
    const { exitCode, stderr } = await tutti('environment', 'check', name())
    expect([exitCode, stderr.trim().split('\n')]).toEqual([2, [expect.stringContaining(message)]])
  })
})
