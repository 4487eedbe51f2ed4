/** The promises of the owner's page about questions, withdrawals, plans, the log and received models. Only the site east asks its owner. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { GaussianNB, MLPClassifier, openGroup, Pipeline, Ridge } from '../../dist/index.js'
import { deliver } from '../../dist/sites/coordinator/deliver.js'
import type { Group } from '../../dist/sites/coordinator/group.js'
import { planOf, proposePlan } from '../../dist/sites/coordinator/propose.js'
import { answer, questionsIn, shortId } from '../../dist/sites/site/approvals.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { edit, formClinics, RunningSites } from './clinics.ts'
import { patients, writeTable } from './patients.ts'

describe('an owner', slow, () => {
  const root = tempFolder('owner')
  let [group, sites, dir, groups] = [undefined as unknown as Group, undefined as unknown as RunningSites, '', 0]
  /** The questions so far, and the answer to the next ones. Without an answer, they stay open. */
  let [asked, reply]: [string[], boolean | undefined] = [[], true]

  function onWaiting(reason: string): void {
    const question = questionsIn(dir, 'open').find((each) => reason.endsWith(`approve the request ${shortId(each)}`))
    if (!question) return
    asked.push(question.text)
    if (reply !== undefined) answer(dir, shortId(question), reply)
  }
  const open = (home = sites.local.home) => openGroup('demo', { home, onNote() {} }) as Promise<Group>

  beforeEach(async () => {
    const local = await formClinics(join(root, String(groups++)), undefined, { leastSites: 2 })
    ;[dir, asked, reply] = [local.sites[1].dir, [], true]
    group = await open(local.home)
    sites = new RunningSites(local)
    sites.onWaiting = onWaiting
    sites.rules(1, (rules) => Object.assign(rules, { approve: true }))
  })
  afterEach(async () => {
    await sites[Symbol.asyncDispose]()
    await group.close()
  })

  async function commandIn(home: string, ...args: string[]) {
    vi.stubEnv('TUTTI_HOME', home)
    const result = await tutti(...args).finally(vi.unstubAllEnvs)
    expect(result.exitCode, result.stderr).toBe(0)
    return result
  }
  const asOwner = async (...args: string[]) => (await commandIn(sites.local.sites[1].home, 'site', ...args)).stdout
  const table = (options = {}) => group.table('patients', { target: 'stroke', ignore: ['cost'], ...options })
  const fitted = async (options = {}, estimator: Pipeline['estimator_'] = new GaussianNB()) =>
    new Pipeline(['auto', estimator]).fit(await table(options))
  const exportRows = (rows: unknown[][]) => writeTable(sites.local.sites[1].home, 'patients.csv', rows)
  const withdraw = (start: string) => answer(dir, shortId(questionsIn(dir, 'approved').find(({ text }) => text.startsWith(start))!), false)

  /** Expects that a job asks, and fails after a refusal. */
  async function expectQuestion(job: () => Promise<unknown>, text: RegExp): Promise<void> {
    ;[asked, reply] = [[], false]
    await expect(job()).rejects.toThrow('site east refuses: its owner has not approved the request')
    expect(asked).toEqual([expect.stringMatching(text)])
    ;[asked, reply] = [[], true]
  }

  it('sees every word before it leaves, and later each new one', async () => {
    await expectQuestion(table, /smoker \(never, smokes\); town \(Aach, Bonn, Celle, Daun\); stroke \(no, yes\)$/)
    expect(sites.typesFrom(1)).toEqual(['waiting', 'refused'])
    await table()
    exportRows(patients(1, 500).map((row, at) => (at < 480 ? row : row.with(5, 'Essen'))))
    await expectQuestion(table, /categories: town \(Essen\)$/)
  })

  it('is asked before any sum about a changed table, and again after a withdrawal', async () => {
    await table()
    exportRows(patients(1, 301))
    sites.left[1].length = 0
    await expectQuestion(table, /in only 1 row,/)
    expect(sites.termsFrom(1)).toEqual([])
    await table()
    withdraw('use the table patients')
    await expectQuestion(table, /in only 1 row,/)
  })

  it('approves a kind of job with its share, its scores and its second fit', async () => {
    await (await table()).score(await fitted())
    await fitted({ test: 0 })
    expect(asked).toEqual([expect.stringMatching(/^tell/), expect.stringMatching(/^train naive Bayes .* 20 % of the rows held out/)])
    await table({ test: 0.5 })
    await expectQuestion(() => fitted({ test: 0.5 }), /50 % of the rows held out/)
    await expectQuestion(() => fitted({ ignore: [] }), /town and cost/)
  })

  it('withdraws the scores, and no later training allows them again', async () => {
    await fitted()
    withdraw('score models')
    for (const options of [{}, {}, { ignore: [] }]) {
      const model = await fitted(options)
      await expectQuestion(async () => (await table(options)).score(model), /^score models/)
    }
    expect(await asOwner('show')).toMatch(/withdrawn +\w+ +score models/)
  })

  it('ends a running job before its next term', async () => {
    const running = fitted({}, new MLPClassifier({ maxIter: 100_000 }))
    await vi.waitFor(() => expect(Math.max(...sites.termsFrom(1))).toBeGreaterThan(1000), { timeout: 60_000 })
    withdraw('train a network')
    await expect(running).rejects.toThrow('site east refuses: its owner has withdrawn the approval')
    const [, after] = readFileSync(join(dir, 'log.jsonl'), 'utf8').split('the owner has withdrawn: ')
    expect(after.match(/"sent":"\w+"/g)).toEqual(['"sent":"refused"'])
    expect(await asOwner('show')).toMatch(/withdrawn +\w+ +score models/)
  })

  it('is asked after a site has left', async () => {
    await table()
    await group.close()
    await sites[Symbol.asyncDispose]()
    const { stdout, stderr } = await commandIn(sites.local.home, 'group', 'remove', 'south', '--json')
    expect(stderr).toContain('reveals the sums of south')
    group = await open()
    for (const rank of [0, 1]) sites.start(rank, JSON.parse(stdout).fingerprint)
    await expectQuestion(table, /can reveal the sums of south$/)
  })

  it('removes a column while its words wait, and they do not leave', async () => {
    reply = undefined
    const waiting = expect(table()).rejects.toThrow('its rules have changed')
    await vi.waitFor(() => expect(asked).toHaveLength(1), { timeout: 60_000 })
    sites.rules(1, ({ tables }) => tables.patients.columns.splice(5, 1))
    answer(dir, shortId(questionsIn(dir, 'open')[0]), true)
    await waiting
    expect(JSON.stringify(sites.left[1])).not.toContain('Aach')
  })

  it('answers after the command and the site have ended', async () => {
    reply = undefined
    const waiting = expect(table()).rejects.toThrow('closed')
    await vi.waitFor(() => expect(asked).toHaveLength(1), { timeout: 60_000 })
    await group.close()
    await Promise.all([waiting, sites.stop(1)])
    await asOwner('approve', (await asOwner('approve')).slice(0, 6))
    group = await open()
    sites.start(1)
    await table()
    expect(asked).toHaveLength(1)
  })

  it('approves a plan once, for its jobs only, and until its last day', async () => {
    const plan = planOf('patients', { target: 'cost', ignore: ['sugar'], estimators: ['ridge'], until: '2999-12-31' })
    const states = async () => (await proposePlan(group, plan)).map(({ state }) => state)
    const planned = { target: 'cost', ignore: ['sugar', 'age'] }
    expect(await states()).toEqual(['approved', 'waiting', 'approved'])
    const [question] = questionsIn(dir, 'open')
    expect(question.text).toMatch(/^until 2999-12-31, train and score a linear model .* town \(Aach/)
    answer(dir, shortId(question), false)
    expect(await states()).toContain('refused')
    answer(dir, shortId(question), true)
    await (await table(planned)).score(await fitted(planned, new Ridge()))
    expect(asked).toEqual([])
    await expectQuestion(() => fitted({ target: 'cost', ignore: [] }, new Ridge()), /^train .* sugar/)
    await expectQuestion(() => fitted({ ignore: ['sugar', 'cost'] }), /^train naive Bayes/)
    edit(join(dir, 'approvals', `${question.id}.json`), (saved) => Object.assign(saved.plan, { until: '2020-01-01' }))
    await table(planned)
    await expectQuestion(() => fitted(planned, new Ridge()), /^train a linear model/)
  })

  it('withdraws a plan, and then approves one training with its scores', async () => {
    await proposePlan(group, planOf('patients', { target: 'stroke', estimators: ['gaussian-nb'], until: '2999-12-31' }))
    answer(dir, shortId(questionsIn(dir, 'open')[0]), true)
    withdraw('until')
    await (await table()).score(await fitted())
    expect(asked).toEqual([expect.stringMatching(/^tell/), expect.stringMatching(/^train/)])
  })

  it('receives the model and its report, and finds the job in the log', async () => {
    sites.rules(1, ({ tables }) => Object.assign(tables.patients, { words: { town: { Aach: 'Bonn' } } }))
    await fitted()
    await group.close()
    const [out, file] = [join(root, 'stroke study'), join(sites.local.sites[1].home, 'patients.csv')]
    const flags = ['--data', 'patients', '--target', 'stroke', '--ignore', 'cost', '--estimator', 'gaussian-nb', '--out', out]
    await commandIn(sites.local.home, 'fit', '--group', 'demo', ...flags)
    const [received] = JSON.parse(await asOwner('models', '--json')).models
    expect(readFileSync(received.report, 'utf8')).toBe(readFileSync(join(out, 'report.html'), 'utf8'))
    const { stdout, stderr } = await commandIn(root, 'predict', received.dir, file)
    expect([stdout, stderr]).toEqual([(await tutti('predict', out, file)).stdout, expect.stringContaining('tutti site convert patients')])
    expect(await asOwner('convert', 'patients')).toBe(readFileSync(file, 'utf8').replaceAll('Aach', 'Bonn'))
    expect(await asOwner('log')).toMatch(/run: stroke study\n +members: north, east, south\n +columns: age, .*town; 20 %.*\n +options: /)
    expect(JSON.parse(await asOwner('show', '--json')).jobsWithoutNoise).toBe(3)

    group = await open()
    writeFileSync(join(out, 'report.html'), '<script>1</script>')
    await expect(deliver(group, out)).rejects.toThrow('it accepts no report that could run a script')
    for (const site of sites.local.sites) edit(join(site.dir, 'models.json'), (tally) => Object.assign(tally, { trained: 1 }))
    await expect(deliver(group, out)).rejects.toThrow('only one model for each training')
  })
})
