/** The owner of a site is in control. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { HistGradientBoostingClassifier, HistGradientBoostingRegressor, KMeans, KNNImputer, Pipeline, Ridge } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { useClinics } from './clinics.ts'
import { columns, patients, rareTown, writeTable } from './patients.ts'

describe('the rules of an owner', slow, () => {
  const now = useClinics()
  const table = (options = {}) => now.group.table('patients', { target: 'cost', ...options })
  const fitted = async (how = {}, estimator: Pipeline['estimator_'] = new Ridge()) =>
    new Pipeline(['auto', estimator]).fit(await table(), how)
  const offer = (rank: number, rows: unknown[][], header = columns) =>
    now.sites.rules(rank, ({ tables }) => Object.assign(tables.patients, { file: writeTable(now.root, `other-${rank}.csv`, rows, header) }))

  /** Runs a command as the owner of the second site. */
  async function asOwner(...args: string[]): Promise<string> {
    vi.stubEnv('TUTTI_HOME', now.sites.local.sites[1].home)
    const { exitCode, stdout, stderr } = await tutti('site', ...args).finally(vi.unstubAllEnvs)
    expect(exitCode, stderr).toBe(0)
    return stdout
  }

  it.each([
    [{ tables: {} }, /^site east refuses: it offers no table patients/],
    [{ systems: ['gbt-hist'] }, /^site east refuses: its rules do not allow the system lin-lbfgs$/],
    [{ leastSites: 4 }, /^site east refuses: it takes part only among at least 4 sites$/],
    [{ leastRows: 301 }, /^site east refuses: it has fewer than 301 usable rows in patients$/],
    [{ leastCount: 100 }, /^site east refuses: it would train on or hold out fewer than 100 rows/],
    [{ epsilon: 3 }, /^site east refuses: it accepts only requests with differential privacy/],
    [{ memory: '1kB' }, /^site east refuses: the request needs more memory than/],
    [{ leastCont: 5 }, /^site east has failed: its owner finds the cause with tutti site log$/],
  ])('refuses with the rule %o', async (change, message) => {
    using _ = now.sites.rules(1, (rules) => Object.assign(rules, change))
    await expect(fitted()).rejects.toThrow(message)
  })

  it('names a site that lacks a column, or has another type in it', async () => {
    {
      using _ = now.sites.rules(1, ({ tables }) => tables.patients.columns.shift())
      await expect(table()).rejects.toThrow('site east does not offer the column age, but others do (its owner must offer it, or else')
      expect((await table({ ignore: ['age'] })).featureNames).not.toContain('age')
    }
    using _ = offer(
      1,
      patients(1, 300).map((row) => row.with(4, Number(row[4] === 'smokes'))),
    )
    await expect(table()).rejects.toThrow('site east has numbers in the column smoker, but north has text')
  })

  it('matches columns by their names', async () => {
    const before = ((await fitted()).estimator_ as Ridge).coef_
    const reversed = patients(1, 300).map((row) => row.toReversed())
    using _ = offer(1, reversed, columns.toReversed())
    expect(((await fitted()).estimator_ as Ridge).coef_).toEqual(before)
  })

  it('matches categories and classes in upper and lower case, and notes other words', async () => {
    const changed = (change: (word: string) => string) =>
      patients(1, 300).map((row) => row.map((cell) => (typeof cell === 'string' ? change(cell) : cell)))
    {
      using _ = offer(
        1,
        changed((word) => word.toUpperCase()),
      )
      expect(await table({ target: 'stroke', test: 0 })).toMatchObject({ rows: 900, classes: ['no', 'yes'] })
      expect(now.sites.notes[1].join()).not.toContain('the model will know only')
    }
    using _ = offer(
      1,
      changed((word) => ({ smokes: 'y', never: 'n' })[word] ?? word),
    )
    await table()
    expect(now.notes.at(-1)).toMatch(/^site east has n, y in the column smoker, but no other site has any of them/)
  })

  it('scores a target of large values', async () => {
    const large = (rank: number) => patients(rank, 300).map((row) => row.with(7, 1e10 * row[7]))
    const offers = [0, 1, 2].map((rank) => offer(rank, large(rank)))
    onTestFinished(() => offers.forEach((each) => void each[Symbol.dispose]()))
    expect(await (await table()).score(await fitted())).toBeGreaterThan(0.8)
  })

  it('keeps the path and the cause of a failure at the site', async () => {
    using _ = now.sites.rules(1, ({ tables }) => Object.assign(tables.patients, { file: join(now.root, 'moved.csv') }))
    await expect(table()).rejects.toThrow(/^site east has failed: its owner finds the cause with tutti site log$/)
    expect(await asOwner('log')).toMatch(/failed: .*moved\.csv/)
  })

  it.each([
    ['a system that sends rows', () => fitted({ system: 'km-lloyd' }, new KMeans()), /km-lloyd may reveal rows/],
    [
      'a loss that sends residuals',
      () => fitted({}, new HistGradientBoostingRegressor({ loss: 'absolute_error' })),
      /cannot use this loss/,
    ],
    ['small leaves', () => fitted({}, new HistGradientBoostingRegressor({ minSamplesLeaf: 2 })), /at least 10 in a leaf or cluster, got 2/],
    ['an option for local workers', () => fitted({ workers: 2 }), /the option workers does not apply/],
    ['a step that keeps rows', async () => new Pipeline([new KNNImputer(), new Ridge()]).fit(await table()), /KNNImputer cannot be a step/],
    ['an unknown column', () => table({ target: 'cots' }), /no site offers the column 'cots'.*cost/],
  ])('refuses %s', async (_, run, message) => {
    await expect(run()).rejects.toThrow(message)
  })

  it('carries out requests that arrive together one after the other', async () => {
    const [first, second] = await Promise.all([fitted(), fitted()])
    expect((first.estimator_ as Ridge).coef_).toEqual((second.estimator_ as Ridge).coef_)
  })

  it('logs every message that leaves', async () => {
    const log = join(now.sites.local.sites[1].dir, 'log.jsonl')
    const before = statSync(log).size
    now.sites.left[1].length = 0
    await fitted()
    const entries = readFileSync(log).subarray(before).toString().trim().split('\n')
    const sent = entries.flatMap((line) => JSON.parse(line).sent ?? [])
    expect(sent).toEqual(now.sites.typesFrom(1))
    expect(await asOwner('log')).toMatch(
      /request: train a linear model \(lin-lbfgs\) on patients to predict cost\n( {4}.*\n)+.* sent \d+ masked terms?, /,
    )
  })

  it('leaves no row, rare category, path or key with the coordinator or in a log', async () => {
    const { local } = now.sites
    const out = join(now.root, 'run')
    const model = new Pipeline(['auto', new HistGradientBoostingClassifier({ maxIter: 2 })])
    await model.fit(await table({ target: 'stroke' }), { out })
    model.save(join(out, 'model.safetensors'))
    const filesIn = (dir: string) => readdirSync(dir, { recursive: true, withFileTypes: true }).filter((each) => each.isFile())
    const contentOf = (dir: string, except = '') =>
      filesIn(dir).flatMap(({ parentPath, name }) => (name === except ? [] : [readFileSync(join(parentPath, name), 'latin1')]))
    const kept = [...contentOf(out), ...contentOf(local.home)].join('\n')
    expect(kept).toContain('Bonn')
    for (const secret of [rareTown, 'patients.csv', local.sites[0].home, ...patients(0, 400).map((row) => row.slice(0, 2).join())])
      expect(kept).not.toContain(secret)
    for (const { dir } of [local, ...local.sites]) {
      expect([dir, join(dir, 'secrets.json')].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600])
      const { key } = JSON.parse(readFileSync(join(dir, 'secrets.json'), 'utf8'))
      expect([...contentOf(now.root, 'secrets.json'), ...now.notes, ...now.sites.notes.flat()].join()).not.toContain(key)
    }
  })
})
