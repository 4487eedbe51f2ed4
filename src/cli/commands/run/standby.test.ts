import { rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { slow } from '../../../../tests/slow.ts'
import { tempFolder } from '../../../../tests/temp-folder.ts'
import { CheckpointError } from '../../../base/errors.ts'
import { lockExpiresMs } from '../../../engine/records/folder-lock.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { runStandby } from './standby.ts'

const dir = tempFolder('standby')

it('waits again if a faster standby has moved the settings, but fails if they are just missing', slow, async () => {
  let now = performance.now()
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += lockExpiresMs))
  onTestFinished(() => clock.mockRestore())
  const lock = join(dir, 'running.json')
  const lockAs = (host: string) => writeFileSync(lock, JSON.stringify({ host, pid: 1 }))
  writeFileSync(join(dir, 'config.json'), '{}')
  lockAs('lost')
  utimesSync(lock, 0, 0)
  const context = { output: { note: vi.fn(), result: vi.fn() }, endWith: vi.fn() } as unknown as CommandContext
  const error = new CheckpointError('no command.json')
  await expect(runStandby(dir, context, () => Promise.reject(error))).rejects.toBe(error)

  await runStandby(dir, context, async () => {
    lockAs('faster')
    setImmediate(() => rmSync(lock))
    throw error
  })
  expect(context.endWith).toHaveBeenCalledWith(0)
})
