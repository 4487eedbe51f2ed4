/** Sites train the adapters of a pretrained model that each of them has. */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { data as datasets, loadModel, loadPretrained, openGroup, optim, train } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { reviews, tinyEncoder } from '../pretrained/tiny-encoders.ts'
import { release, slow, slowSample } from '../slow.ts'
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

  /** Runs `tutti run --group`, which needs the broker for itself. */
  async function runAtGroup(out: string, ...flags: string[]) {
    const { name, home } = now.sites.local
    await now.group.close()
    vi.stubEnv('TUTTI_HOME', home)
    const result = await tutti('run', '--group', name, ...flags, '--out', out, '--json').finally(vi.unstubAllEnvs)
    now.group = await openGroup(name, { home, onNote() {} })
    expect(result.exitCode, result.stdout + result.stderr).toBe(0)
    return result
  }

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
  ])('%s learns, and sums only the trained parameters', slowSample(0), async (system, steps) => {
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

  it('trains adapters with tutti run --group', release, async () => {
    const out = join(now.root, 'run')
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
    const { stdout, stderr } = await runAtGroup(out, ...flags)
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

    it('learn the answers of all sites with tutti run --group', release, async () => {
      using _north = offer(0)
      using _east = offer(1)
      using _south = offer(2)
      const out = join(now.root, 'chat')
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
      const { stdout, stderr } = await runAtGroup(out, ...flags)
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

    /** Gives each site 150 rows. `pooled` is a file with those of all sites. */
    function offerRows(name: string, model: string, rowAt: (row: number, rank: number) => object) {
      const all = [0, 1, 2].map((rank) => Array.from({ length: 150 }, (_, row) => rowAt(row, rank)))
      const columns = Object.keys(all[0][0])
      const field = (cell: unknown): string => `"${(typeof cell === 'string' ? cell : JSON.stringify(cell)).replaceAll('"', '""')}"`
      const csv = (rows: object[]): string =>
        writeTable(
          now.root,
          `${name}.csv`,
          rows.map((row) => Object.values(row).map(field)),
          columns,
        )
      const jsonLines = (rows: object[], part: number | string): string => {
        const file = join(now.root, `${name}-${part}.jsonl`)
        writeFileSync(file, rows.map((row) => JSON.stringify(row)).join('\n'))
        return file
      }
      const changes = all.map((rows, rank) => {
        const tables = { [name]: { file: rank === 0 ? csv(rows) : jsonLines(rows, rank), columns } }
        return now.sites.rules(rank, (rules) => Object.assign(rules, { tables, models: [model] }))
      })
      return {
        pooled: jsonLines(all.flat(), 'all'),
        [Symbol.dispose]() {
          for (const change of changes) change[Symbol.dispose]()
        },
      }
    }

    const chat = (user: string, assistant: string) => Object.entries({ user, assistant }).map(([role, content]) => ({ role, content }))
    const template = '{% for tool in tools or [] %}{{ tool.name }}{% endfor %}{% for each in messages %}{{ each.content }};{% endfor %}'
    const forms: [name: string, flags: string[], rowAt: (row: number, rank: number) => object][] = [
      ['spaces', ['--target', 'completion'], (row) => ({ prompt: `${row}\n`, completion: row % 2 ? 'None' : ` a${row}` })],
      ['tools', [], (row, rank) => ({ dialog: chat(`${row}`, 'cat'), tools: row % 2 ? [{ name: words[rank] }] : [] })],
      ['lists', [], (row) => ({ prompt: chat(`${row}`, '').slice(0, 1), completion: row })],
    ]

    it.each(forms)('read %s as in one place', release, async (name, flags, rowAt) => {
      const [base, out] = [join(now.root, `llama-${name}`), join(now.root, name)]
      cpSync(llama, base, { recursive: true })
      if (name === 'tools') writeFileSync(join(base, 'chat_template.jinja'), template)
      using rows = offerRows(name, base, rowAt)
      await runAtGroup(out, '--data', name, '--model', base, '--adapt', '2', '--max-tokens', '32', '--steps', '1', ...flags)
      const model = loadModel(join(out, 'model.onnx'))
      expect(model.table.text!.answers).toBe(true)
      expect(model.table.text!.chat !== undefined).toBe(name !== 'spaces')
      const { perplexity } = JSON.parse((await tutti('evaluate', out, rows.pooled, '--json')).stdout)
      expect((await (await now.group.table(name)).score(model)) / perplexity).toBeCloseTo(1, 5)
    })

    it.each(['bsp', 'local'])('take the step of pooled rows with %s, although their answers differ in length', release, async (system) => {
      const rows = words.map((prompt, rank) => ({ prompt, completion: 'a'.repeat(1 + 4 * rank) }))
      using _ = offerRows('uneven', llama, (__, rank) => rows[rank])
      const model = (await loadPretrained(llama, { maxTokens: 16 })).adapt({ rank: 2 })
      const spec = { model, optimizer: optim.sgd({ learningRate: 0.1 }), loss: 'cross-entropy', until: { steps: 1 } } as const
      const pooled = await train({ ...spec, data: datasets.fromRecords(rows, { target: 'none' }), globalBatchSize: 3 })
      const apart = await train({ ...spec, data: await now.group.table('uneven'), system })
      for (const { name } of model.model.parameters.filter(({ update }) => update !== 'nothing'))
        expect([...apart.model.values[name]]).toEqual(Array.from(pooled.model.values[name], (value) => expect.closeTo(value, 5)))
    })

    it('learn a classifier if the target completion has classes', async () => {
      using _ = offerRows('moods', llama, (row) => ({ prompt: `cat ${row}`, completion: row % 2 ? 'good' : 'bad' }))
      const out = join(now.root, 'moods')
      await runAtGroup(out, '--data', 'moods', '--model', llama, '--target', 'completion', '--max-tokens', '16', '--steps', '1')
      expect(loadModel(join(out, 'model.onnx')).classes).toEqual(['bad', 'good'])
    })
  })

  it('names a site that has another model', async () => {
    using _ = now.sites.rules(2, (rules) => Object.assign(rules, { models: [tinyEncoder('distilbert')] }))
    await expect(trained('local', 1)).rejects.toThrow('site south refuses: it has no equal copy of the model bert')
  })
})
