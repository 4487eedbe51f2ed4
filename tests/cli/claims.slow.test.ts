import { expect, it } from 'vitest'
import { startCommand } from './start-command.ts'

it('tutti claims stops on Ctrl-C while it measures', async () => {
  const command = startCommand(['claims', 'gpipe', '--json'])
  await command.says('gpipe on transformer-lm')
  command.child.kill('SIGINT')
  expect(await command.ended).toBe(130)
  expect(JSON.parse(command.stdout())).toEqual({ error: { code: 'ABORT', message: 'interrupted' } })
})
