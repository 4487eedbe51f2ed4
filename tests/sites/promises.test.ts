/** Promises of docs/sites.md and of the owner's page about questions, masks, noise and refusals. */
import { createCipheriv } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { upTo } from '../../src/base/up-to.ts'
import { GaussianNB, KMeans, LogisticRegression, nn, openGroup, optim, Pipeline, type RunEvent, train } from '../../dist/index.js'
import type { Group } from '../../dist/sites/coordinator/group.js'
import { planOf, proposePlan } from '../../dist/sites/coordinator/propose.js'
import { warningsAtSites } from '../../dist/sites/coordinator/site-warnings.js'
import { decode } from '../../src/sites/link/codec.ts'
import { answer, questionsIn, shortId } from '../../dist/sites/site/approvals.js'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { formClinics, RunningSites } from './clinics.ts'
import { writeTable } from './patients.ts'

const ranks = [0, 1, 2]
const columns = ['zero', 'age', 'town', 'ill']
const ranges = { zero: [-1, 1], age: [0, 200], town: ['Aach', 'Bonn'], ill: ['no', 'yes'] }
const rows = (count: number) => upTo(count).map((row) => [0, row % 97, row % 3 ? 'Aach' : 'Bonn', row % 2 ? 'yes' : 'no'])

describe('a site', slow, () => {
  const root = tempFolder('promises')
  let group: Group
  let sites: RunningSites
  /** The questions to the owner of the first site. All owners approve everything. */
  const asked: string[] = []
  const pathAt = (rank: number, name = '') => join(sites.local.sites[rank].dir, name)
  const logAt = (rank: number) => readFileSync(pathAt(rank, 'log.jsonl'), 'utf8')
  const ledger = () => JSON.parse(readFileSync(pathAt(0, 'ledger.json'), 'utf8'))

  function approveAll(): void {
    asked.push(...questionsIn(pathAt(0), 'open').map(({ text }) => text))
    for (const { dir } of sites.local.sites) for (const question of questionsIn(dir, 'open')) answer(dir, shortId(question), true)
  }

  /** All sites offer the same rows. */
  function offer(own: unknown[][], ofTable = {}, approve = true): void {
    const tables = { cases: { file: writeTable(root, `${own.length}.csv`, own, columns), columns, ...ofTable } }
    for (const rank of ranks) sites.rules(rank, (rules) => Object.assign(rules, { tables, approve, share: false }))
  }

  beforeAll(async () => {
    sites = new RunningSites(await formClinics(root, [1, 1, 1]))
    sites.onWaiting = approveAll
    group = (await openGroup('demo', { home: sites.local.home, onNote() {} })) as Group
  })
  beforeEach(() => {
    for (const list of [asked, ...sites.left, ...sites.notes]) list.length = 0
    for (const name of ['approvals', 'uses', 'ledger.json', 'log.jsonl'])
      for (const rank of ranks) rmSync(pathAt(rank, name), { recursive: true, force: true })
  })
  afterAll(async () => {
    await sites[Symbol.asyncDispose]()
    await group.close()
  })

  const usual = { target: 'ill', test: 0 }
  const table = (options = {}) => group.table('cases', { ...usual, ...options })
  const siteTable = (options = {}) => group.siteTable('cases', { ...usual, ...options })
  const logistic = async (options: object) => new Pipeline(['auto', new LogisticRegression({ maxIter: 1 })]).fit(await table(options))
  const expectQuestions = (...texts: RegExp[]) => expect(asked.splice(0)).toEqual(texts.map((text) => expect.stringMatching(text)))

  /** Calls `see` just before a term of any site is encrypted and sent. */
  function watchTerms(see: (words: Uint32Array) => void): void {
    const ciphers = Object.getPrototypeOf(createCipheriv('aes-256-ecb', Buffer.alloc(32), null))
    const { update } = ciphers
    const spy = vi.spyOn(ciphers, 'update').mockImplementation(function (this: unknown, piece) {
      // The first byte of a piece says whether it is the last one.
      const message = Buffer.from(piece as Uint8Array).subarray(1)
      if (message.includes('"type":"term"')) see(decode(v.any(), message).words)
      return update.call(this, piece)
    })
    onTestFinished(() => spy.mockRestore())
  }

  it('masks its terms, so that those of equal tables differ', async () => {
    offer(rows(120), {}, false)
    const sent: string[] = []
    watchTerms((words) => sent.push(words.join()))
    await table()
    expect(new Set(sent).size).toBe(3 * sites.termsFrom(0).length)
    expect(sent).not.toEqual([])
  })

  it('logs a term before it leaves', async () => {
    offer(rows(120), {}, false)
    const logged: number[] = []
    watchTerms(() => logged.push(ranks.map(logAt).join().split('"sent":"term"').length - 1))
    await table()
    expect(logged.slice(0, 3)).toEqual([1, 2, 3])
  })

  it('sends only the ids of its questions, and they differ between equal tables', async () => {
    for (const count of [120, 121]) {
      offer(rows(count))
      await table()
    }
    const reasons = sites.left.flat().flatMap((message) => Reflect.get(message, 'reason') ?? [])
    expect([...new Set(reasons)]).toEqual(upTo(6).map(() => expect.stringMatching(/^its owner must approve the request \w{6}$/)))
  })

  it('logs the risks if it never asks', async () => {
    for (const count of [120, 121]) {
      offer(rows(count), {}, false)
      await table()
    }
    expectQuestions()
    expect(logAt(0)).toMatch(/not asked, .* in only 1 row/)
  })

  it('names no value of a target with more than 20 different numbers', async () => {
    offer(rows(970), {}, false)
    await table({ target: 'age' })
    expect(JSON.stringify(sites.left[0])).not.toContain('classes')
  })

  it('asks before it checks its columns against a target, but not about declared words', async () => {
    offer(rows(120), { ranges })
    await warningsAtSites(await siteTable())
    expectQuestions(/^check the columns of cases to predict ill/)
  })

  it('checks its columns after an approved training, and asks about another kind of model', async () => {
    offer(rows(120), { ranges })
    await new Pipeline(['auto', new GaussianNB()]).fit(await table())
    await warningsAtSites(await siteTable())
    await new Pipeline(['auto', new LogisticRegression({ tol: 1 })]).fit(await table())
    expectQuestions(/^train naive Bayes/, /^train a linear model/)
  })

  it('asks about the words and differences that a plan did not show', async () => {
    offer(rows(120))
    await proposePlan(group, planOf('cases', { ...usual, estimators: ['gaussian-nb'], until: '2999-12-31' }))
    approveAll()
    await table()
    offer([...rows(120), ...rows(20).map((row) => row.with(2, 'Celle'))])
    await table()
    expectQuestions(/^until 2999/, /town \(Celle\)/, /in only 20 rows/)
  })

  it('describes no table with fewer than leastRows rows', async () => {
    offer(rows(99), {}, false)
    await expect(table()).rejects.toThrow('fewer than 100 usable rows')
    expect(JSON.stringify(sites.left)).not.toContain('Aach')
  })

  it('tells its owner about a rule without an effect, and about words that the model will not know', async () => {
    offer([...rows(120), [0, 1, 'Aach', 'maybe']], { words: { town: { Celle: 'Bonn' } } }, false)
    await table()
    expect(sites.notes[0].join()).toMatch(/words changes nothing in town.*ill has a word such as 'maybe'/)
  })

  it('asks about a small class when the same table gets another share', async () => {
    offer(
      rows(200).map((row, at) => row.with(3, at < 24 ? 'yes' : 'no')),
      { ranges },
    )
    await table()
    expectQuestions()
    await table({ test: 0.1 })
    expect(asked.join()).toMatch(/'yes' of ill has only \d held-out row/)
  })

  it('does not ask about a small class that a plan has shown, also without held-out rows', async () => {
    offer(
      rows(200).map((row, at) => row.with(3, at < 5 ? 'yes' : 'no')),
      { ranges },
    )
    await proposePlan(group, planOf('cases', { target: 'ill', estimators: ['gaussian-nb'], until: '2999-12-31' }))
    approveAll()
    await table()
    expectQuestions(/^until 2999.*'yes' of ill has only/)
  })

  it('asks nothing about the same words in another case', async () => {
    for (const word of ['groß', 'GROSS']) {
      offer(rows(240).map((row, at) => (at < 20 ? row.toSpliced(2, 2, word, word) : row)))
      await table()
    }
    expectQuestions(/^tell .*groß/)
  })

  /** Trains a small network, which saves a checkpoint after each step. */
  async function trainSaving(more: object, options = {}) {
    const spec = { model: nn.mlp([4, 2]), optimizer: optim.sgd({ learningRate: 0.1 }), until: { steps: 12 }, checkpointEverySeconds: 0 }
    return await train({ ...spec, data: await table(), prepare: 'auto', system: 'fl-secagg', ...more }, options)
  }

  it('resumes no checkpoint of other rows, even if their statistics are the same', async () => {
    offer(rows(120), {}, false)
    const [out, stop] = [mkdtempSync(join(root, 'run-')), new AbortController()]
    const onEvent = ({ type }: RunEvent) => void (type === 'checkpoint' && stop.abort())
    await trainSaving({ out }, { onEvent, signal: stop.signal })
    offer(
      rows(120).map((row, at) => row.with(3, at % 2 ? 'no' : 'yes')),
      {},
      false,
    )
    const { summary } = await trainSaving({ out, resume: out })
    expect(summary.restarts).toMatchObject([{ cause: expect.stringMatching(/^site \S+ has other rows or no checkpoint$/) }])
    expect(sites.notes.flat().join()).toMatch(/it has no checkpoint of step \d+ for these rows/)
  })

  it('ends a job if its owner withdraws the older of two approvals', async () => {
    offer(rows(120), { ranges })
    await trainSaving({ until: { steps: 1 } })
    await proposePlan(group, planOf('cases', { ...usual, estimators: ['mlp'], until: '2999-12-31' }))
    approveAll()
    const older = questionsIn(pathAt(0), 'approved').find(({ text }) => text.startsWith('train'))!
    const onEvent = ({ type }: RunEvent) => void (type === 'step' && answer(pathAt(0), shortId(older), false))
    await expect(trainSaving({}, { onEvent })).rejects.toThrow('its owner has withdrawn the approval')
  })

  it('allows the scores again with a training that its owner approves again', async () => {
    offer(rows(120), { ranges })
    const data = await table()
    const fitted = () => new Pipeline(['auto', new GaussianNB()]).fit(data)
    await fitted()
    answer(pathAt(0), shortId(questionsIn(pathAt(0), 'approved').find(({ text }) => text.startsWith('train'))!), false)
    await data.score(await fitted())
    expectQuestions(/^train/, /^train/)
  })

  it('accepts a withdrawal, but no approval, if it cannot write its log', async () => {
    offer(rows(120))
    await table()
    const id = shortId(questionsIn(pathAt(0), 'approved')[0])
    rmSync(pathAt(0, 'log.jsonl'))
    mkdirSync(pathAt(0, 'log.jsonl'))
    for (const isYes of [false, true]) {
      expect(() => answer(pathAt(0), id, isYes)).toThrow('cannot write')
      expect(questionsIn(pathAt(0), 'approved')).toEqual([])
    }
  })

  it('remembers the fingerprint that its owner has trusted', () => {
    expect(JSON.parse(readFileSync(pathAt(0, 'site.json'), 'utf8')).trusted).toBe(sites.local.fingerprint)
  })

  it('refuses a batch with fewer than leastCount rows of each site', async () => {
    offer(rows(120), {}, false)
    const spec = { model: nn.mlp([4, 2]), optimizer: optim.sgd({ learningRate: 1 }), system: 'bsp', until: { steps: 1 } }
    await expect(train({ ...spec, data: await table(), prepare: 'auto', globalBatchSize: 29 })).rejects.toThrow('at least 30, got 29')
  })

  it('gives no cluster to a few extreme rows', async () => {
    offer([...rows(120), [0, 100_000, 'Aach', 'no']], { columns: ['age'] }, false)
    const model = await new KMeans({ k: 2, maxIter: 1, init: [[50], [90_000]] }).fit(await group.table('cases'))
    // Among ten or more rows, the three extreme ones have at most this mean.
    expect(Math.max(...model.clusterCenters_)).toBeLessThan(30_100)
  })

  describe('with differential privacy', () => {
    const epsilon = 1

    it('names the categories of its rules, not those of its rows', async () => {
      offer(rows(120), { ranges: { ...ranges, town: ['Aach', 'Celle'] } }, false)
      await table({ epsilon })
      expect(JSON.stringify(sites.left[0])).not.toContain('Bonn')
    })

    it.each([
      ['statistics of the columns', { task: 'summarise' as const, rows: 360, hasQuantiles: false }],
      ['counts of words', { task: 'count' as const, tally: ['town'] }],
    ])('refuses %s', async (what, request) => {
      offer(rows(120), { ranges }, false)
      const agreed = await siteTable({ epsilon })
      await expect(agreed.ask({ ...agreed.selection, ...request })).rejects.toThrow(`${what} have no noise`)
      expect(sites.termsFrom(0)).toEqual([])
    })

    it.each([false, true])('asks again if the preprocessing changes (with a plan: %s)', async (hasPlan) => {
      offer(rows(120), { ranges })
      if (hasPlan) await proposePlan(group, planOf('cases', { ...usual, epsilon, estimators: ['mlp'], until: '2999-12-31' }))
      approveAll()
      await logistic({ epsilon })
      offer(rows(120), { ranges: { ...ranges, age: [0, 100] } })
      await logistic({ epsilon })
      expectQuestions(hasPlan ? /^until/ : /^train/, /^train/)
    })

    it('adds new noise to each score', async () => {
      offer(rows(120), { ranges }, false)
      const [model, data] = [await logistic({ epsilon }), await table({ epsilon })]
      sites.left[0].length = 0
      await data.score(model)
      await data.score(model)
      const terms = sites.left[0].filter((each) => !('type' in each))
      expect(terms).toHaveLength(2)
      expect(terms[0]).not.toEqual(terms[1])
    })

    it('shares no score of its own, even if a request asks for it', async () => {
      offer(rows(120), { ranges }, false)
      for (const rank of ranks) sites.rules(rank, (rules) => Object.assign(rules, { share: true }))
      const agreed = await siteTable({ epsilon, ignore: ['zero', 'town'] })
      const graph = nn.model('line', { x: [1] }, ({ x }) => nn.dense(x, 2, { name: 'd1' }))
      const model = { model: { ...graph.toJSON() }, values: { 'd1.weight': new Float32Array(2), 'd1.bias': new Float32Array(2) } }
      const options = { usual: 0, ranksColumns: false, fitsAlone: false, listsSites: true }
      const { results } = await agreed.ask({ task: 'score', ...agreed.rowsAfter([]), model, ...options })
      expect(JSON.stringify(results)).not.toContain('ownScores')
    })

    /** One step on all rows. The input is 0, so only noise changes the 1000 weights of the first layer. */
    async function oneStep(more = {}) {
      offer(rows(120), { ranges }, false)
      const data = await table({ epsilon, ignore: ['age', 'town'] })
      const model = nn.model('wide', { x: [1] }, ({ x }) => nn.dense(nn.dense(x, 1000, { name: 'd1' }), 2, { name: 'd2' }))
      const run = await train({
        data,
        model,
        optimizer: optim.sgd({ learningRate: 1 }),
        globalBatchSize: 120,
        until: { steps: 1 },
        ...more,
      })
      return Array.from(run.model.values['d1.weight'] as Float32Array)
    }

    it('adds as much noise to a step as its ledger says, whatever the seed', async () => {
      const [first, second] = [await oneStep({ seed: 1 }), await oneStep({ seed: 1 })]
      const deviation = Math.hypot(...first.map((weight, at) => weight - second[at])) / Math.sqrt(2 * first.length)
      const expected = (ledger()[0].noise * Math.sqrt(3)) / 360
      // This is more than six standard errors.
      expect(Math.abs(deviation / expected - 1)).toBeLessThan(0.15)
    })

    it('pays for a round before it leaves', async () => {
      const paid: number[] = []
      watchTerms(({ length }) => length > 1000 && paid.push(ranks.filter((rank) => existsSync(pathAt(rank, 'ledger.json'))).length))
      await oneStep()
      expect(paid.map((count, sent) => count > sent)).toEqual([true, true, true])
    })

    it('sends no loss', async () => {
      await oneStep()
      // An update ends with the number of rows, and the digits of the loss.
      const update = sites.left[0].find((each) => each instanceof Int32Array && each.length > 1000) as Int32Array
      expect(new Set(update.subarray(update.lastIndexOf(120) + 1))).toEqual(new Set([0]))
    })

    it('refuses a system that adds no noise', async () => {
      await expect(oneStep({ system: 'bsp' })).rejects.toThrow('adds no noise')
    })
  })
})
