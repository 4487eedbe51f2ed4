import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Mpirun } from './mpirun.ts'
import { mpirunFlags } from './mpirun-flags.ts'

const dir = mkdtempSync(join(tmpdir(), 'tutti-mpirun-'))
const options = { numProcesses: 1, threadsPerProcess: 1, moduleUrl: 'file:///none', extraArgs: [] }

/** Installs a shell script as mpirun. */
function script(text: string): void {
  mkdirSync(dir, { recursive: true })
  writeFileSync(join(dir, 'mpirun'), `#!/bin/sh\n${text}\n`)
  chmodSync(join(dir, 'mpirun'), 0o755)
  process.env['PATH'] = `${dir}${delimiter}${path}`
}
const path = process.env['PATH']

afterEach(() => {
  vi.restoreAllMocks()
  process.env['PATH'] = path
  rmSync(dir, { recursive: true, force: true })
})

describe('mpirun', () => {
  it.runIf(process.platform === 'linux')(
    'removes the file of a rank that was killed while it left MPI, but not that of another job',
    async () => {
      const files = [0, 1].map((job) => `/dev/shm/vader_segment.test.${process.pid}-${job}.0`)
      onTestFinished(() => {
        for (const file of files) rmSync(file, { force: true })
      })
      script(`printf $$ > ${files[0]}; printf $(($$ + 1)) > ${files[1]}; exit 1`)
      const mpirun = new Mpirun(options)
      await mpirun.exited
      expect(files.map(existsSync)).toEqual([true, true])
      mpirun.end()
      expect(files.map(existsSync)).toEqual([false, true])
    },
  )

  it('forwards all output of ranks to standard error, including unfinished lines', async () => {
    script('printf "from a rank"\nprintf "first line\\nlast words" >&2')
    const errors: string[] = []
    const out = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
    vi.spyOn(process.stderr, 'write').mockImplementation((chunk) => errors.push(String(chunk)) > 0)
    const mpirun = new Mpirun(options)
    expect(await mpirun.exited).toBe('code 0')
    expect(errors.sort()).toEqual(['first line\n', 'from a rank', 'last words\n'])
    expect(mpirun.complaint).toBe('first line last words')
    expect(out).not.toHaveBeenCalled()
  })

  it.each([
    ['a death of its own, with the last line', 'echo "time limit" >&2\nexit 7', 'code 7, its last line: time limit'],
    ['a signal', 'kill -9 $$', 'SIGKILL'],
    ['an exit without a notice, as after SIGTERM', 'exit 1', 'code 1'],
    ['no death of its own where a rank was the first', `echo ${'-'.repeat(40)} >&2\necho "rank 0 exited" >&2\nexit 137`, undefined],
  ])('detects %s', async (_, text, death) => {
    script(text)
    vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    const mpirun = new Mpirun(options)
    await mpirun.exited
    expect(mpirun.death).toBe(death)
  })

  it('gives survivors enough time to save', () => {
    const flags = mpirunFlags({ numProcesses: 2, threadsPerProcess: 1 })
    const seconds = Number(flags[flags.indexOf('odls_base_sigkill_timeout') + 1])
    expect(flags).toContain('odls_base_sigkill_timeout')
    expect(seconds).toBeGreaterThanOrEqual(2)
  })

  it('tells Open MPI 5 not to kill survivors, because its delay cannot be set', () => {
    const flags = mpirunFlags({ numProcesses: 2, threadsPerProcess: 1, version: 'mpirun (Open MPI) 5.0.11' })
    expect(flags.join(' ')).toContain('--runtime-options continuous')
    expect(flags).not.toContain('odls_base_sigkill_timeout')
  })
})
