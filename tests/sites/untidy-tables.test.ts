/** Sites whose tables differ in their words, units and dates, or have rare classes. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { data, LogisticRegression, nn, optim, Pipeline, train } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { useClinics } from './clinics.ts'
import { columns, patients, writeTable } from './patients.ts'

describe('untidy tables', slow, () => {
  const now = useClinics()
  const ranks = [0, 1, 2]
  const table = () => now.group.table('patients', { target: 'stroke', test: 0 })
  const fitted = async () => new Pipeline(['auto', new LogisticRegression()]).fit(await table())
  const upper = (cell: unknown) => String(cell).toUpperCase()

  function offer(rank: number, rows: unknown[][], rules = {}, header = columns): string {
    const file = writeTable(now.root, `other-${rank}.csv`, rows, header)
    const change = now.sites.rules(rank, ({ tables }) => Object.assign(tables.patients, { file, columns: header, ...rules }))
    onTestFinished(() => change[Symbol.dispose]())
    return file
  }

  it('gives the same model if a dictionary undoes the differences', async () => {
    const before = [...(await fitted()).estimator_.coef_]
    const rows = patients(1, 300).map((row) => row.with(0, 12 * row[0]).with(6, row[6] === 'yes' ? 2 : 1))
    const rules = { rename: { months: 'age' }, scale: { age: 1 / 12 }, words: { stroke: { 1: 'no', 2: 'yes' } } }
    offer(1, rows, rules, columns.map(upper).with(0, 'months'))
    expect([...(await fitted()).estimator_.coef_]).toEqual(before.map((weight) => expect.closeTo(weight, 2)))
  })

  /** Each site has 9 rows of the class `mild` in Emden, 3 of `odd` in Fulda, and one without a class. */
  function withRare(rank: number): unknown[][] {
    const rare = [...Array(9).fill(['Emden', 'mild']), ...Array(3).fill(['Fulda', 'odd']), ['Aach', '']]
    return patients(rank, 200).map((row, at) => (rare[at] ? row.toSpliced(5, 2, ...rare[at]) : row))
  }
  const ranges = { stroke: ['no', 'yes', 'mild', 'odd'], town: ['Emden', 'Fulda'] }

  it('says how many rows are left out', async () => {
    for (const rank of ranks) offer(rank, withRare(rank))
    expect(await table()).toMatchObject({ rows: 561, classes: ['no', 'yes'] })
    expect(now.notes.join()).toMatch(/3 rows are left out, because stroke is missing,36 rows are left out, .*ranges/)
  })

  it('keeps the declared words that are frequent in the group, and counts the others only masked', async () => {
    for (const rank of ranks) offer(rank, withRare(rank), { ranges })
    now.sites.left[0].length = 0
    const { classes, categories } = await table()
    expect([classes, categories?.[5]].join(' ')).toBe('mild,no,yes Aach,Bonn,Celle,Daun,Emden')
    expect(now.notes.at(-1)).toMatch(/^9 rows are left out, .* fewer than 10 rows or persons of odd/)
    expect(JSON.stringify(now.sites.left[0]).match(/"rows":.*?]/g)).toEqual(['"rows":[196,0]'])
  })

  it('counts the persons of a declared class', async () => {
    for (const rank of ranks) {
      const rows = withRare(rank).map((row, at) => [...row, Math.max(at, 8)])
      offer(rank, rows, { ranges, person: 'who' }, [...columns, 'who'])
    }
    expect((await table()).classes).toEqual(['no', 'yes'])
  })

  it('saves models that ignore case, and do not guess the order of a date', async () => {
    const header = [...columns, 'born']
    const rowsOf = (rank: number) =>
      patients(rank, 200).map((row, at) => [...row, rank ? `${1 + (at % 28)}/12/${1930 + (at % 50)}` : `12/${1 + (at % 28)}/1950`])
    const [, mixed] = ranks.map((rank) => {
      const rows = rowsOf(rank).map((row, at) => (at % 2 < rank ? row.map(upper) : row))
      return offer(rank, rows, {}, header)
    })
    const plain = writeTable(now.root, 'plain.csv', rowsOf(1), header)
    const unclear = writeTable(now.root, 'unclear.csv', rowsOf(1).slice(0, 1), header)

    const estimator = await fitted()
    expect(estimator.estimator_.classes_).toEqual(['no', 'yes'])
    const scoreOn = async (file: string) => estimator.score(await data.readFile(file, { target: 'stroke' }))
    expect(await scoreOn(mixed)).toBe(await scoreOn(plain))
    expect(() => estimator.predict([rowsOf(1)[0].toSpliced(6, 1)])).toThrow('write the year first')
    const [saved, out] = [join(now.root, 'model.safetensors'), join(now.root, 'network')]
    estimator.save(saved)
    const model = (inputs: number, outputs: number) => nn.mlp([inputs, outputs])
    await train({ data: await table(), prepare: 'auto', model, optimizer: optim.sgd({ learningRate: 0.1 }), until: { epochs: 1 }, out })

    for (const path of [saved, out]) {
      const evaluated = async (file: string) =>
        JSON.parse((await tutti('evaluate', path, file, '--json', '--out', join(now.root, 'scores'))).stdout)
      expect(await evaluated(mixed)).toEqual({ ...(await evaluated(plain)), stages: expect.any(Array) })
      expect((await tutti('predict', path, unclear)).stderr).toContain('--dates day or month')
      expect((await tutti('predict', path, unclear, '--dates', 'day')).exitCode).toBe(0)
    }
  })

  it('reads a table from an address, and never shows its password', async () => {
    const content = readFileSync(writeTable(now.root, 'served.csv', patients(1, 150)))
    let login = `Basic ${btoa('ann:sesame')}`
    await using server = createServer(({ headers }, response) => {
      response.statusCode = headers.authorization === login ? 200 : 401
      response.end(content)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    offer(1, [], { file: `http://ann:sesame@127.0.0.1:${(server.address() as AddressInfo).port}/patients.csv` })
    expect((await table()).rows).toBe(750)
    login = 'another'
    await expect(table()).rejects.toThrow(/^site east has failed: its owner finds/)
    const log = readFileSync(join(now.sites.local.sites[1].dir, 'log.jsonl'), 'utf8')
    expect(log).toContain('HTTP 401')
    expect(JSON.stringify([log, now.notes, now.sites.notes, now.sites.left[1]])).not.toContain('sesame')
  })
})
