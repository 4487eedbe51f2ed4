/** Sites train the adapters of a pretrained model that each of them has. */
import { join } from 'node:path'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { loadPretrained, openGroup, optim, train } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { reviews, tinyEncoder } from '../pretrained/tiny-encoders.ts'
import { slow } from '../slow.ts'
import { useClinics } from './clinics.ts'
import { writeTable } from './patients.ts'

describe('adapters between sites', slow, () => {
  const now = useClinics()
  const texts = reviews(600)
  beforeAll(() => {
    for (const rank of [0, 1, 2]) {
      const rows = texts.slice(200 * rank, 200 * (rank + 1)).map(({ text, label }) => [text, label])
      const notes = { file: writeTable(now.root, `notes-${rank}.csv`, rows, ['text', 'label']), columns: ['text', 'label'] }
      now.sites.rules(rank, (rules) => Object.assign(rules, { tables: { notes }, models: [tinyEncoder()] }))
    }
  })

  async function trained(system: string, steps: number) {
    const model = (await loadPretrained(tinyEncoder())).replaceHead(2).adapt({ rank: 4 })
    const data = await now.group.table('notes', { target: 'label' })
    return {
      data,
      run: await train({ model, data, system, optimizer: optim.adam({ learningRate: 0.02 }), globalBatchSize: 30, until: { steps } }),
    }
  }

  it.each([
    ['local', 120],
    ['fl-secagg', 20],
  ])('%s learns, and sums only the trained parameters', async (system, steps) => {
    now.sites.left[0].length = 0
    const { data, run } = await trained(system, steps)
    expect(await data.score(run.model)).toBeGreaterThan(0.9)
    expect((await run.model.predictRows(['good film good', 'bad film bad'])).map(({ prediction }) => prediction)).toEqual(['good', 'bad'])
    const learned = run.model.model.parameters.filter(({ update }) => update !== 'nothing').map(({ name }) => run.model.values[name].length)
    const longest = Math.max(...now.sites.termsFrom(0))
    // Each parameter may be padded.
    expect(longest).toBeLessThanOrEqual(learned.reduce((sum, length) => sum + length + 16, 16))
    expect(JSON.stringify(now.sites.left[0].filter((each) => 'type' in each))).not.toMatch(/film|story/)
  })

  it('trains adapters with tutti run --group', async () => {
    const { name, home } = now.sites.local
    const out = join(now.root, 'run')
    await now.group.close()
    vi.stubEnv('TUTTI_HOME', home)
    const flags = [
      '--data',
      'notes',
      '--target',
      'label',
      '--model',
      tinyEncoder(),
      '--adapt',
      '4',
      '--learning-rate',
      '0.02',
      '--steps',
      '200',
    ]
    const { stdout, stderr } = await tutti('run', '--group', name, ...flags, '--out', out, '--json').finally(vi.unstubAllEnvs)
    now.group = await openGroup(name, { home, onNote() {} })
    expect(JSON.parse(stdout).score?.value, stderr).toBeGreaterThan(0.9)
    expect((await tutti('predict', out, '--input', 'bad film bad')).stdout).toMatch(/^bad/)
  })

  describe('of a language model', () => {
    const llama = join(import.meta.dirname, '../golden/pretrained/llama')
    const words = ['cat', 'dog', 'fish']

    /** Each site knows one answer. */
    function offer(rank: number, answer = words[(rank + 1) % 3]): Disposable {
      const columns = ['prompt', 'completion']
      const rows = Array.from({ length: 150 }, (_, row) => [`${row} ${words[rank]}`, row % 2 ? answer : words[(rank + 1) % 3]])
      const pairs = { file: writeTable(now.root, `pairs-${rank}-${answer}.csv`, rows, columns), columns }
      return now.sites.rules(rank, (rules) => Object.assign(rules, { tables: { pairs }, models: [llama] }))
    }

    it('learn the answers of all sites with tutti run --group', async () => {
      using _north = offer(0)
      using _east = offer(1)
      using _south = offer(2)
      const { name, home } = now.sites.local
      const out = join(now.root, 'chat')
      await now.group.close()
      vi.stubEnv('TUTTI_HOME', home)
      const flags = [
        '--data',
        'pairs',
        '--model',
        llama,
        '--adapt',
        '8',
        '--max-tokens',
        '16',
        '--learning-rate',
        '0.02',
        '--system',
        'bsp',
        '--steps',
        '60',
      ]
      const { stdout, stderr } = await tutti('run', '--group', name, ...flags, '--out', out, '--json').finally(vi.unstubAllEnvs)
      now.group = await openGroup(name, { home, onNote() {} })
      expect(JSON.parse(stdout).score?.name, stdout + stderr).toBe('perplexity')
      expect((await tutti('predict', out, ...words.flatMap((word) => ['--input', ` ${word}`]))).stdout).toBe('"dog"\n"fish"\n"cat"\n')

      const model = (await loadPretrained(llama, { maxTokens: 16 })).adapt({ rank: 4 })
      const data = await now.group.table('pairs', { test: 0.2 })
      const before = await data.score(model)
      const spec = { model, data, optimizer: optim.adam({ learningRate: 0.01 }), until: { steps: 2 } }
      for (const system of ['local', 'fl-secagg']) expect(await data.score((await train({ ...spec, system })).model)).toBeLessThan(before)
      using _empty = offer(2, '')
      await expect(data.score(model)).rejects.toThrow('site south refuses: one of its rows has no answer')
    })
  })

  it('names a site that has another model', async () => {
    using _ = now.sites.rules(2, (rules) => Object.assign(rules, { models: [tinyEncoder('distilbert')] }))
    await expect(trained('local', 1)).rejects.toThrow('site south refuses: it has no equal copy of the model bert')
  })
})
