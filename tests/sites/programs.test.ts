/** What a program with `openGroup` and the owners tell each other: warnings, models and late refusals. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { GaussianNB, LogisticRegression, nn, optim, Pipeline, train } from '../../dist/index.js'
import { answer, questionsIn, shortId } from '../../dist/sites/site/approvals.js'
import { slow } from '../slow.ts'
import { useClinics } from './clinics.ts'

describe('a program', slow, () => {
  const now = useClinics()
  const dirOf = (rank: number) => now.sites.local.sites[rank].dir
  const table = (options = {}) => now.group.table('patients', { target: 'stroke', ignore: ['cost'], ...options })
  const asking = (rank: number, more = {}) => now.sites.rules(rank, (rules) => Object.assign(rules, { approve: true, ...more }))
  const refusal = (site: string) => `site ${site} refuses: its owner has not approved the request`

  /** Waits for the latest line of a site to its owner. */
  const told = (rank: number, text: string) => vi.waitFor(() => expect(now.sites.notes[rank].at(-1)).toContain(text), { timeout: 60_000 })
  async function asked(rank: number): Promise<string> {
    await told(rank, 'a request waits for you')
    return shortId(questionsIn(dirOf(rank), 'open')[0])
  }

  it('learns which columns differ, and so does the owner', async () => {
    using _ = now.sites.rules(2, ({ tables }) => Object.assign(tables.patients, { scale: { age: 365 } }))
    expect(await (await table()).check()).toContainEqual({ code: 'sites', column: 'age', message: expect.stringContaining('the unit') })
    expect(now.sites.notes[2].join()).toContain('"scale"')
  })

  it('sends a pipeline and a network to the owners', async () => {
    const data = await table()
    const model = await new Pipeline(['auto', new GaussianNB()]).fit(data)
    await data.send(model, 'bayes')
    await expect(data.send(model, 'again')).rejects.toThrow('only one model for each training')
    await expect(data.send('runs/stroke' as never, 'folder')).rejects.toThrow('send needs a fitted estimator')
    const optimizer = optim.sgd({ learningRate: 0.1 })
    const run = await train({ data, prepare: 'auto', model: (columns) => nn.mlp([columns, 2]), optimizer, until: { steps: 1 } })
    await data.send(run.model, 'network')
    const copy = model.clone().load(join(dirOf(1), 'models', '1-bayes', 'model.safetensors'))
    expect(await data.score(copy)).toBe(await data.score(model))
    expect(readdirSync(join(dirOf(1), 'models', '2-network'))).toEqual(['model.onnx', 'profile.json', 'received.json'])
  })

  it('gets a refusal that was given while it did not wait, unless the owner takes it back', async () => {
    const rows = await table()
    using _ = asking(1)
    async function refuseLater(): Promise<string> {
      const stop = new AbortController()
      const interrupted = expect(rows.check({ signal: stop.signal })).rejects.toThrow('interrupted')
      const id = await asked(1)
      stop.abort()
      await Promise.all([interrupted, told(1, 'ended early')])
      answer(dirOf(1), id, false)
      return id
    }
    await refuseLater()
    await expect(rows.check()).rejects.toThrow(refusal('east'))
    answer(dirOf(1), await refuseLater(), true)
    await rows.check()
  })

  it('does not get a second refusal for a request that another site has refused', async () => {
    using _north = asking(0)
    using _east = asking(1)
    const refused = expect(table()).rejects.toThrow(refusal('north'))
    const ids = [await asked(0), await asked(1)]
    answer(dirOf(0), ids[0], false)
    await Promise.all([refused, told(1, 'ended early')])
    answer(dirOf(1), ids[1], false)
    await Promise.all([table(), ...[0, 1].map(async (rank) => answer(dirOf(rank), await asked(rank), true))])
  })

  it('does not make an owner answer for a job above the whole budget', async () => {
    const offered = { columns: ['age', 'stroke'], ranges: { age: [20, 80], stroke: ['no', 'yes'] } }
    for (const rank of [0, 1, 2]) now.sites.rules(rank, ({ tables }) => Object.assign(tables.patients, offered))
    const rows = await table({ epsilon: 5, ignore: [] })
    const fitted = () => new Pipeline(['auto', new LogisticRegression({ maxIter: 1 })]).fit(rows)
    const model = await fitted()
    using _ = asking(1, { epsilon: 2 })
    await expect(fitted()).rejects.toThrow('its privacy budget is 2')
    await expect(rows.score(model)).rejects.toThrow('its privacy budget is 2')
  })
})
