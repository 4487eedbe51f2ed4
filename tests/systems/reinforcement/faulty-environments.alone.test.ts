/** A user's environment that fails or hangs, and its repair. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { readRun, train } from '../../../dist/index.js'
import { tutti } from '../../cli/run-command.ts'
import { runCommand, startCommand } from '../../cli/start-command.ts'
import { useOwnProcesses } from '../../own-processes.ts'
import { release, slow, slowExcept } from '../../slow.ts'
import { tempFolder } from '../../temp-folder.ts'

const folder = tempFolder('faulty-environments')
beforeAll(() => useOwnProcesses()[Symbol.dispose])

/** Writes an environment whose episodes have one step. `calls` counts the steps of a thread. */
function coin(name: string, methods: string, actions = 2): string {
  const file = join(folder, `${name}.mjs`)
  const made = `{ terminated: false, truncated: true, reset: (into) => into.fill(1), step: () => 1, ${methods} }`
  writeFileSync(file, `let calls = 0\nexport default { id: 'coin', observation: [1], actions: ${actions}, make: () => (${made}) }`)
  return file
}

const runOf = (name: string, methods: string, ...more: string[]): string[] => [
  ...['run', '--environment', coin(name, methods), '--out', join(folder, name), '--evaluate-every', '500', ...more],
]

it.each([
  ['nan', 'step(_, into) { into[0] = ++calls === 1500 ? NaN : 1; return 1 }', /coin: an observation cannot be used .* got NaN as value 0/],
  ['async-step', 'async step() { throw new Error() }', /coin: step is asynchronous .*remove async/],
  ['async-reset', 'async reset() {}', /coin: reset is asynchronous/],
  ['no-reward', 'step() {}', /coin: a reward cannot be used .* got undefined/],
])('names the fault, and exits with 1: %s', slowExcept(0), async (name, methods, message) => {
  const ended = await tutti(...runOf(name, methods, '--system', 'rl-ppo', '--steps', '3000'))
  expect(ended).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(message) })
})

it('resumes with a note after a repair, unless the actions have changed', slow, async () => {
  const out = join(folder, 'repaired')
  const bug = "step() { if (++calls === 2500) throw new Error('a rare bug'); return 1 }"
  const failed = await tutti(...runOf('repaired', bug, '--steps', '3000', '--checkpoint-every-seconds', '0'))
  expect(failed).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/a rare bug.*--resume/) })
  const resume = ['run', '--resume', out, '--environment', coin('repaired', '', 3)]
  expect(failed.stderr).toContain(resume.join(' '))
  expect(await runCommand(resume)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/2 discrete.* 3 discrete/),
  })
  coin('repaired', '')
  expect(await runCommand(resume)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/environment has changed/),
  })
  expect(readRun(out).summary.resumedAt).toBeGreaterThan(0)
})

it("exits with 1 if a user's system fails with any code, and resumes with a note after its repair", release, async () => {
  const [file, out] = [join(folder, 'system.ts'), join(folder, 'system')]
  const write = (bug: string): void =>
    writeFileSync(
      file,
      `import { TuttiError } from 'tutti'
      import { defineRoleSystem } from 'tutti/systems'
      export default defineRoleSystem({ id: 'own', module: import.meta.url, metric: { name: 'loss', better: 'lower' }, roles: { *worker(site) {
        const state = { sum: { shape: [1], values: Float32Array.of(1) } }
        for (let step = site.firstStep; yield* site.step(1, state); step++) { ${bug} }
        return { state }
      } } })`,
    )
  write("if (step === 3) throw new TuttiError('DATA', 'a rare bug')")
  const flags = ['--workload', 'kmeans/blobs', '--rows', '100', '--steps', '6', '--workers', '1', '--checkpoint-every-seconds', '0']
  const failed = await runCommand(['run', '--system', file, ...flags, '--out', out])
  expect(failed).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/a rare bug.*--resume/) })
  write('')
  expect(await runCommand(['run', '--resume', out, '--system', file])).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/system has changed/),
  })
  expect(readRun(out).summary).toMatchObject({ steps: 6, resumedAt: 4 })
})

const hangsAt = (call: number): string => `step() { if (++calls === ${call}) for (;;); return 1 }`

it.each([
  ['the measurement', 1],
  ['the run', 2500],
])('ends at the timeout if a step of %s never returns', release, async (_, call) => {
  const run = train({ environment: coin(`hangs-${call}`, hangsAt(call)), fabric: 'virtual', timeoutMs: 100 })
  await expect(run).rejects.toMatchObject({ code: 'COLLECTIVE_TIMEOUT', message: expect.stringMatching(/^environment: timed out/) })
})

it('ends at the first SIGTERM if a step never returns', slow, async () => {
  const sleeps = "process.getBuiltinModule('fs').writeSync(2, 'asleep'), Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)"
  const command = startCommand(runOf('sleeps', `step() { if (++calls === 2500) ${sleeps}; return 1 }`))
  await command.says('asleep')
  command.child.kill('SIGTERM')
  expect(await command.ended).toBe(130)
  expect(command.stderr()).toContain('the environment hangs')
})
