/** The models and interrupted runs that 0.3.0 wrote still open and resume, and programs written for it give the same answers. */
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { slow, slowUnless } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { like } from './like.ts'
import { runs } from './programs/runs.ts'
import { signals } from './programs/signals.ts'
import { commands, uses } from './programs/uses.ts'
import { plain, tutti } from './record.ts'

const folder = fileURLToPath(new URL('./0.3.0/', import.meta.url))
const answers = JSON.parse(readFileSync(join(folder, 'answers.json'), 'utf8')) as Readonly<Record<string, unknown>>
const scratch = tempFolder('released')

/** Copies an interrupted run, so that it can resume in the copy. */
function copyOf(name: string): string {
  cpSync(join(folder, 'interrupted', name), join(scratch, name), { recursive: true })
  return join(scratch, name)
}

describe('the answers of 0.3.0', () => {
  for (const [name, use] of Object.entries(uses))
    it(name, async () => {
      expect(plain(await use(folder))).toEqual(like(answers[name]))
    })

  for (const [at, command] of commands.entries())
    it(`tutti ${command}`, slowUnless(at === 1), async () => {
      // Printed numbers are rounded.
      expect(await tutti(command, folder)).toEqual(like(answers[command], command.includes('--json') ? 4 : 2))
    })

  it.each(['searched', 'stream', 'policy', 'fine-tuned'])('readRun reads the record of %s', (name) => {
    const { config, summary } = readRun(join(folder, name))
    const written = (file: string) => JSON.parse(readFileSync(join(folder, name, file), 'utf8')) as object
    expect({ config, summary }).toMatchObject({ config: { ...written('config.json'), recordVersion: 2 }, summary: written('summary.json') })
  })
})

describe('the interrupted runs of 0.3.0', () => {
  const quick = ['gbt-hist', 'fl-fedavg', 'rl-ppo', 'stream']
  /** A search replays its journal from step 0. */
  const searches = ['grid-search', 'autofit']

  for (const [name, run] of Object.entries(runs))
    it(`${name} resumes and finishes`, slowUnless(quick.includes(name)), async () => {
      const out = copyOf(name)
      const before = readRun(out)
      expect(before.summary.status).toBe('interrupted')
      const learned = await run({ out, resume: out })
      const { config, summary } = readRun(out)
      expect(config.systemOptions).toMatchObject(before.config.systemOptions)
      expect(summary.status).toBe('done')
      expect(summary.steps).toBeGreaterThan(before.summary.steps)
      if (!searches.includes(name)) expect(summary.resumedAt).toBe(before.summary.steps)
      if (learned) expect(learned).toEqual(like(await run({ out: join(scratch, `${name}-whole`) }), 3))
    })

  it('tutti fit --resume finishes a search', slow, async () => {
    const out = copyOf('command')
    cpSync(join(folder, 'customers.csv'), join(scratch, 'customers.csv'))
    const before = readRun(out)
    expect(before.summary.status).toBe('interrupted')
    await tutti('fit --resume command', scratch)
    expect(readRun(out)).toMatchObject({ config: { system: before.config.system }, summary: { status: 'done' } })
    expect(existsSync(join(out, 'model.safetensors'))).toBe(true)
  })
})

describe('the places of signal in 0.3.0', () => {
  /** In the release, these calls accept a signal, but resolve if it is already aborted. */
  const mayResolve = ['compare', 'rowsToLabel', 'loadPretrained']

  it.each(Object.entries(signals))('%s', async (name, call) => {
    const outcome = await call(AbortSignal.abort()).then(
      () => 'resolved',
      (error: Error) => (error.name === 'AbortError' ? 'aborted' : error.message),
    )
    expect(outcome).toBeOneOf(mayResolve.includes(name) ? ['aborted', 'resolved'] : ['aborted'])
  })
})
