/**
 * In 0.3.0, `train` hashed the broker and the later options of a system with roles. `0.3.0/with-free-options/` is what that release wrote
 * for `spec` with two steps.
 */
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { optim, train } from 'tutti'
import { option } from 'tutti/systems'
import { expect, it } from 'vitest'
import { tempFolder } from '../temp-folder.ts'
import { network, table } from './programs/runs.ts'
import system, { withOptions } from './programs/with-free-options.ts'

const scratch = tempFolder('free-options')
const broker = 'amqp://me:secret@127.0.0.1'
const spec = { system, systemOptions: { broker }, model: network(), data: table(), optimizer: optim.sgd({ learningRate: 0.1 }) }

function copy(name: string): { out: string; resume: string } {
  const out = join(scratch, name)
  cpSync(new URL('./0.3.0/with-free-options', import.meta.url), out, { recursive: true })
  return { out, resume: out }
}

it('resumes the run, removes the password from its record, and then accepts another broker', async () => {
  const folders = copy('same')
  expect((await train({ ...spec, ...folders, until: { steps: 3 } })).summary).toMatchObject({ resumedAt: 2, steps: 3 })
  expect(readFileSync(join(folders.out, 'config.json'), 'utf8')).not.toContain('secret')
  const { summary } = await train({ ...spec, ...folders, systemOptions: { broker: 'none' }, until: { steps: 4 } })
  expect(summary).toMatchObject({ resumedAt: 3, steps: 4 })
})

it('resumes it after the system has got a second later option, but not with other values', async () => {
  const newer = withOptions({ added: option.integer({ default: 0, doc: 'unused' }) })
  const resume = (values: object) =>
    train({ ...spec, ...copy('newer'), system: newer, systemOptions: { broker, ...values }, until: { steps: 3 } })
  await expect(resume({ added: 1 })).rejects.toThrow('the option added')
  await expect(resume({ epochs: 2 })).rejects.toThrow('the option epochs')
  expect((await resume({})).summary).toMatchObject({ resumedAt: 2, steps: 3 })
})
