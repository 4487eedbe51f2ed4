/** The rules of `planRoles` hold however a run is started. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { compare, data, fit as fitSystem, nn, optim, type RunRecord, stream, train } from 'tutti'
import { type AnySystem, option } from 'tutti/systems'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../temp-folder.ts'
import { agent, federated, online, program, trees } from './broker-systems.ts'

const scratch = tempFolder('plan-roles')
const records = Array.from({ length: 200 }, (_, row) => ({ a: row % 7, b: row % 5, kind: row % 7 > 3 ? 'high' : 'low' }))
const table = data.fromRecords(records, { target: 'kind' })
const broker = 'amqp://me:secret@127.0.0.1'

interface Common {
  readonly system: AnySystem
  readonly systemOptions: Record<string, unknown>
  readonly out: string
  readonly resume?: string
}
type Start = (common: Common, length: number, onEvent?: (event: unknown) => void) => Promise<RunRecord>

const network: Start = (common, steps, onEvent = () => {}) =>
  train({ ...common, model: nn.mlp([2, 2]), data: table, optimizer: optim.sgd({ learningRate: 0.1 }), until: { steps } }, { onEvent })

const ways: readonly (readonly [string, AnySystem, Start])[] = [
  ['fit', trees, (common, maxSteps, onEvent = () => {}) => fitSystem({ ...common, data: table, maxSteps }, { onEvent })],
  ['train', federated, network],
  [
    'an agent',
    agent,
    ({ systemOptions, ...common }, length, onEvent = () => {}) => {
      const small = { environment: 'cart-pole', model: { hidden: [4] }, evaluationEpisodes: 1, until: { steps: 100 * length } }
      return train({ ...common, ...small, systemOptions: { ...systemOptions, capacity: 200, start: 50 } }, { onEvent })
    },
  ],
  ['a stream', online, (common, _, onEvent = () => {}) => stream({ ...common, source: records, target: 'kind', onEvent })],
]

/** The files below a folder that contain the password. */
function withPassword(dir: string): string[] {
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((file) => statSync(join(dir, file)).isFile())
  expect(files.some((file) => file.endsWith('config.json'))).toBe(true)
  return files.filter((file) => readFileSync(join(dir, file)).includes('secret'))
}

describe('the password of a broker', () => {
  it.each([...ways, ['a Program', program, network] as const])('is in no file, event or error of %s', async (name, system, start) => {
    const [out, events] = [join(scratch, `broker ${name}`), [] as unknown[]]
    const { config } = await start({ system, systemOptions: { broker }, out }, 1, (event) => events.push(event))
    expect(config.systemOptions['broker']).toBe('amqp://127.0.0.1')
    expect(withPassword(out)).toEqual([])
    expect(JSON.stringify(events)).not.toContain('secret')
    const invalid = start({ system, systemOptions: { broker: 'amqp://me:secret/@127.0.0.1' }, out }, 1)
    await expect(invalid).rejects.toThrow(/^amqp: invalid URL(?!.*secret)/)
  })

  it('is in no file or event of a comparison', async () => {
    const [out, events] = [join(scratch, 'compared'), [] as unknown[]]
    const spec = { systems: [federated], workloads: ['mlp/waveform'], workers: [1], rows: [400], until: { steps: 1 }, repeat: 1 }
    const comparison = await compare({ ...spec, systemOptions: { broker }, out }, { onProgress: (event) => void events.push(event) })
    await comparison.write(out)
    expect(comparison.rows.map((row) => row.systemOptions['broker'])).toEqual(['amqp://127.0.0.1'])
    expect(withPassword(out)).toEqual([])
    expect(JSON.stringify(events)).not.toContain('secret')
  })
})

it.each(ways)('%s resumes with another broker, and with a later option that has its default', async (name, system, start) => {
  const out = join(scratch, `later ${name}`)
  const first = await start({ system, systemOptions: { broker }, out }, 1)
  const options = { added: option.integer({ default: 0, doc: 'unused' }), ...system.options }
  const resumed = { system: { ...system, options }, out, resume: out }
  await expect(start({ ...resumed, systemOptions: { added: 1 } }, 2)).rejects.toThrow('the option added = 0')
  const { summary } = await start({ ...resumed, systemOptions: { broker: 'none' } }, 2)
  expect(summary.resumedAt).toBe(first.summary.steps)
  expect(summary.steps).toBeGreaterThan(first.summary.steps)
})
