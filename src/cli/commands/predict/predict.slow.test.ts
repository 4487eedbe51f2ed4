import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { tutti } from '../../../../tests/cli/run-command.ts'
import { tableOfRows } from '../../../nn/inference/model-rows.ts'
import { TrainedModel } from '../../../nn/inference/trained-model.ts'
import * as data from '../../../data/index.ts'
import * as nn from '../../../nn/index.ts'
import { ColumnTransformer, OneHotEncoder, StandardScaler } from '../../../data/preprocessing/index.ts'

/** A model whose two scores are its two features. */
const identity = nn.mlp([2, 2], 'identity')
const values = { [identity.parameters[0]!.name]: Float32Array.of(1, 0, 0, 1), [identity.parameters[1]!.name]: Float32Array.of(0, 0) }

let home: string
let model: string

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'tutti-predict-'))
  model = join(home, 'run')
  await mkdir(model)
  new TrainedModel(identity, values).save(join(model, 'model.onnx'))
})

afterEach(async () => {
  await rm(home, { recursive: true, force: true })
})

async function csv(name: string, text: string): Promise<string> {
  const path = join(home, name)
  await writeFile(path, text)
  return path
}

describe('tutti predict', () => {
  it('prints the class and probability of every row of a table with a header and a label', async () => {
    const path = await csv('rows.csv', 'a,kind,b\n0,x,0\n1,y,0\n-1,x,2\n')
    const { exitCode, stdout, stderr } = await tutti('predict', model, path, '--target', 'kind', '--batch-size', '2')
    expect(stderr).toBe('')
    expect(exitCode).toBe(0)
    expect(stdout).toBe('0,0.5\n0,0.731059\n1,0.952574\n')
  })

  it('reads the parts of a pattern as one table', async () => {
    await csv('part-1.csv', 'id,a,b\nu,1,2\n')
    await csv('part-2.csv', 'id,a,b\n')
    await csv('part-10.csv', 'b,a,id\n4,3,v\n')
    expect((await tutti('predict', model, join(home, 'part-*'), '--values', '--keep', 'id')).stdout).toBe('u,1,2\nv,3,4\n')
  })

  it('reads LIBSVM rows with fewer columns than the model, but not with more', async () => {
    const path = await csv('rows.svm', '1:3\n')
    expect((await tutti('predict', model, path, '--values')).stdout).toBe('3,0\n')
    expect((await tutti('predict', model, path, '--values', '--index-base', '0')).stdout).toBe('0,3\n')
    expect((await tutti('predict', model, await csv('wide.svm', '1 2:1\n1 0:1\n'))).stderr).toContain('line 1: an index is too large')
  })

  it('prints the most likely classes, or the values', async () => {
    const path = await csv('rows.tsv', '1\t0\n-1\t2.25\n')
    expect((await tutti('predict', model, path, '--top', '2')).stdout).toBe('0,0.731059,1,0.268941\n1,0.962673,0,0.0373269\n')
    expect((await tutti('predict', model, path, '--values')).stdout).toBe('1,0\n-1,2.25\n')
    expect((await tutti('predict', model, path, '--values', '--scale', '2', '--shift', '1')).stdout).toBe('3,1\n-1,5.5\n')
  })

  it('writes a CSV file with -o, over several blocks', async () => {
    const rows = Array.from({ length: 1000 }, (_, i) => `${i % 7},${3}`)
    const [path, target] = [await csv('many.csv', `${rows.join('\n')}\n`), join(home, 'out.csv')]
    const { stdout } = await tutti('predict', model, path, '-o', target, '--batch-size', '64', '--json')
    expect(JSON.parse(stdout)).toEqual({ model: 'identity', rows: 1000, seconds: expect.any(Number), file: target })
    const lines = (await readFile(target, 'utf8')).trimEnd().split('\n')
    expect(lines[0]).toBe('class,probability')
    expect(lines).toHaveLength(1001)
    lines.slice(1).forEach((line, i) => {
      expect(line.split(',')[0]).toBe(i % 7 >= 3 ? '0' : '1')
    })
  })

  it('reads and scales images, and prints JSON', async () => {
    const path = join(home, 'images-idx3-ubyte.gz')
    await writeFile(path, gzipSync(Uint8Array.of(0, 0, 8, 3, 0, 0, 0, 3, 0, 0, 0, 1, 0, 0, 0, 2, 255, 0, 0, 51, 255, 255)))
    const { stdout } = await tutti('predict', model, path, '--json')
    const { rows, predictions } = JSON.parse(stdout)
    expect(rows).toBe(3)
    expect(predictions.map((each: { classes: { class: number }[] }) => each.classes[0]!.class)).toEqual([0, 1, 0])
    expect(predictions[1].classes[0].probability).toBeCloseTo(1 / (1 + Math.exp(-0.2)), 5)
  })

  it('applies no second softmax to a model that ends in one', async () => {
    const own = nn.model('soft', { x: [2] }, ({ x }) => nn.softmax(x))
    const file = join(home, 'soft.onnx')
    new TrainedModel(own, {}).save(file)
    expect((await tutti('predict', file, await csv('one.csv', '1,0\n'))).stdout).toBe('0,0.731059\n')
  })

  it('rejects bad input in one line', async () => {
    const wide = await csv('wide.csv', 'a,b,c\n1,2,3\n')
    const text = await csv('text.csv', 'a,b\n1,2\n1,two\n')
    const short = await csv('short.csv', '1,2\n3\n')
    const empty = await csv('empty.csv', 'a,b\n')
    for (const [args, line] of [
      [[wide], /wide\.csv line 1: wrong number of features — expected 2 features, got 3 of 3 columns/],
      [[text], /text\.csv line 3: column 1 is not a number — expected a finite number, got 'two'/],
      [[short], /short\.csv line 2: wrong number of fields — expected 2,? as in the first line, got 1/],
      [[empty], /empty\.csv line 1: there are no rows/],
      [[join(home, 'absent.csv')], /absent\.csv: cannot be opened/],
      [[wide, '--target', '0', '--top', '3'], /expected --top up to 2, got 3/],
      [[wide, '--target', 'c', '-o', join(wide, 'x.csv')], /cannot write .*x\.csv — ENOTDIR/],
    ] as const) {
      const { exitCode, stderr } = await tutti('predict', model, ...args)
      expect(stderr).toMatch(line)
      expect(stderr.trim().split('\n')).toHaveLength(1)
      expect(exitCode).toBe(2)
    }
  })

  it('names the row with a token outside the embedding table, before the model runs', async () => {
    const words = nn.model('words', { tokens: { shape: [2], dtype: 'int32' } }, ({ tokens }) =>
      nn.flatten(nn.embedding(tokens, 5, 1, { name: 'words' })),
    )
    const path = join(home, 'words.onnx')
    new TrainedModel(words, { 'words.weight': Float32Array.of(0, 0.1, 1 / 3, 3, 0.011406166478991508) }).save(path)
    const target = join(home, 'made', 'here', 'out.csv')
    const good = await csv('good.csv', '0,4\n2,1\n')
    expect((await tutti('predict', path, good, '--values', '-o', target)).exitCode).toBe(0)
    expect(await readFile(target, 'utf8')).toBe('value0,value1\n0,0.0114061665\n0.33333334,0.1\n')
    for (const [rows, got] of [
      ['0,1\n2,3\n4,5\n', 'got 5 in row 2, column 1'],
      ['0,-1\n2,3\n', 'got -1 in row 0, column 1'],
      ['0,1\n1.5,3\n', 'got 1.5 in row 1, column 0'],
    ] as const) {
      const { exitCode, stderr } = await tutti('predict', path, await csv('bad.csv', rows), '--batch-size', '1')
      expect(exitCode).toBe(2)
      expect(stderr).toBe(
        `tutti: predict: tokens cannot be used — expected integers from 0 to 4 (rows of words.weight), ${got} of bad.csv, counted from 0\n`,
      )
    }
  })

  describe('with a model that was trained on a table', () => {
    const people = [
      { job: 'cook', age: 20, income: 10 },
      { job: 'clerk', age: 40, income: 20 },
    ]
    const prepare = new ColumnTransformer([
      ['numbers', new StandardScaler(), ['age']],
      ['words', new OneHotEncoder(), ['job']],
    ]).fit(people)
    // The scores are the scaled age, and whether the job is the first.
    const choice = nn.mlp([3, 2], 'choice')
    const weights = { 'd1.weight': Float32Array.of(4, 0, 0, 0, 4, 0), 'd1.bias': Float32Array.of(0, 0) }
    let table: string

    beforeEach(() => {
      table = join(home, 'table.onnx')
      new TrainedModel(choice, weights, { preparation: prepare, classes: ['=1+1', 'a, "b"'] }).save(table)
    })

    it('finds columns by name, accepts raw categories, and prints class names as text', async () => {
      const path = await csv('raw.csv', 'name,age,job\nAda,40,cook\nBob,20,clerk\nCy,30,pilot\n')
      const { stdout, stderr } = await tutti('predict', table, path)
      expect(stderr).toBe(
        "1 of 3 rows have values that did not occur in training, and are predicted as if no known category applied: job has the new category 'pilot'\n",
      )
      expect(stdout).toBe(`'=1+1,0.982014\n"a, ""b""",0.999665\n'=1+1,0.5\n`)
      const { predictions } = JSON.parse((await tutti('predict', table, path, '--json')).stdout)
      expect(predictions[0].classes[0].class).toBe('=1+1')
    })

    it('counts rows with unseen categories or missing values, and names some', async () => {
      const jobs = ['cook', 'a', 'b', 'c', 'd', 'a', 'NA']
      const path = await csv('new.csv', `job,age\n${jobs.map((job) => `${job},30`).join('\n')}\n`)
      expect((await tutti('predict', table, path)).stderr).toBe(
        "6 of 7 rows have values that did not occur in training, and are predicted as if no known category applied: job has the new categories 'a', 'b', 'c' and 1 more; job is empty\n",
      )
      expect((await tutti('predict', table, await csv('gap.csv', 'job,age\n,30\n'))).stderr).toMatch(/^1 of 1 rows have .*: job is empty$/m)
      expect((await tutti('predict', table, await csv('known.csv', 'job,age\ncook,\n'))).stderr).toBe('')
    })

    it('rejects a number in a column of dates, because it could be an Excel day or milliseconds', async () => {
      const days = Array.from({ length: 9 }, (_, i) => `2024-01-0${i + 1},${i}`)
      const dated = await data.readCsv(await csv('days.csv', `day,y\n${days.join('\n')}\n`), { target: 'y' })
      const preparation = new StandardScaler().fit(dated)
      new TrainedModel(nn.mlp([1, 1], 'same'), { 'd1.weight': Float32Array.of(1), 'd1.bias': Float32Array.of(0) }, { preparation }).save(
        table,
      )
      expect((await tutti('predict', table, await csv('new.csv', 'day\n2024-01-05\n'))).stdout).toBe('0\n')
      const { stderr } = await tutti('predict', table, await csv('serial.csv', 'day\n2024-01-05\n45292\n'))
      expect(stderr).toMatch(
        /line 3: column 0 \(day\) cannot be read — expected a date such as 2024-12-31, got '45292' \(fix the line\)\n$/,
      )
      expect((await tutti('predict', table, await csv('new.json', '[{"day":1704067200000}]'))).stderr).toContain(
        'expected a date such as 2024-12-31, as in training, got 1704067200000 in row 0 of new.json',
      )
    })

    it('ignores lists and objects that the model does not use', async () => {
      const people = [
        { tags: ['a'], job: 'cook', age: 40 },
        { tags: [], job: 'clerk', at: { x: 1 }, age: 20 },
      ]
      const { stdout, stderr } = await tutti('predict', table, await csv('people.json', JSON.stringify(people)))
      expect([stdout, stderr]).toEqual([`'=1+1,0.982014\n"a, ""b""",0.999665\n`, ''])
      const wrong = await csv('wrong.json', '[{"job":["cook"],"age":40}]')
      expect((await tutti('predict', table, wrong)).stderr).toMatch(/column job cannot be used .* in row 0 of wrong.json/)
    })

    it('reports how it reads an ambiguous number, and obeys --decimal', async () => {
      const path = await csv('new.csv', 'job;age\ncook;1.040\n')
      expect((await tutti('predict', table, path)).stderr).toBe('new.csv: 1.040 is read as 1.04: --decimal , reads it as 1040\n')
      expect((await tutti('predict', table, path, '--decimal', ',')).stderr).toBe('')
    })

    it('copies the columns of --keep unchanged, in every format', async () => {
      const path = await csv('ids.csv', ',age,job,note\n007,40,cook,=1+1\n008,20,clerk,"a, b"\n')
      const target = join(home, 'out.csv')
      await tutti('predict', table, path, '--keep', 'note', '--keep', '0', '--keep', 'age', '-o', target)
      expect(await readFile(target, 'utf8')).toBe(
        `note,,age,class,probability\n'=1+1,007,40,'=1+1,0.982014\n"a, b",008,20,"a, ""b""",0.999665\n`,
      )
      const json = await csv('ids.json', '[{"id":16777217,"age":40,"job":"cook"},{"age":20,"job":"clerk"}]')
      const { predictions } = JSON.parse((await tutti('predict', table, json, '--keep', 'id', '--json')).stdout)
      expect(predictions.map(({ kept }: { kept: object }) => kept)).toEqual([{ id: '16777217' }, { id: '' }])
      expect((await tutti('predict', table, path, '--keep', 'nota')).stderr).toMatch(/unknown column 'nota' .*did you mean 'note'\?/)
      expect((await tutti('predict', table, path, '--keep', 'xyz')).stderr).toMatch(
        /^tutti: --keep: unknown column 'xyz' — expected one of .* \(columns are counted from 0\)\n$/,
      )
      // A model without column names uses all other columns.
      const plain = await csv('plain.csv', 'id,a,b,kind\nx,1,0,u\n')
      expect((await tutti('predict', model, plain, '--target', 'kind', '--keep', 'id', '--keep', 'kind')).stdout).toBe('x,u,0,0.731059\n')
    })

    it('suggests --keep for an ID column if the predictions are written without it', async () => {
      const known = prepare.clone().fit(people.map((row, id) => ({ ...row, id })))
      new TrainedModel(choice, weights, { preparation: known, classes: ['a', 'b'] }).save(table)
      const path = await csv('ids.csv', 'id,age,job\n7,40,cook\n')
      const { stderr } = await tutti('predict', table, path, '-o', join(home, 'out.csv'))
      expect(stderr).toBe('--keep id would put that column in front, to identify the rows\n')
    })

    it('accepts missing values in the label column', async () => {
      const path = await csv('open.csv', 'job,age,income\ncook,40,\nclerk,20,\n')
      expect((await tutti('predict', table, path, '--target', 'income')).stdout.split('\n')).toHaveLength(3)
    })

    it('predicts every row, even an empty one', async () => {
      const path = await csv('gaps.csv', 'job,age\ncook,40\n\n,\ncook,20\n')
      const { stdout } = await tutti('predict', table, path)
      expect(stdout.split('\n')).toHaveLength(4)
      expect((await tutti('predict', model, path)).stderr).toMatch(/gaps\.csv line 2: column 0 is not a number/)
      const numbers = await csv('gaps.csv', 'a,b\n1,0\n,\n0,1\n')
      expect((await tutti('predict', model, numbers)).stderr).toMatch(/gaps\.csv line 3: column 0 is not a number/)
    })

    it('names the column, text and line of an invalid value', async () => {
      const [old, less] = [await csv('old.csv', 'job,age\ncook,30\ncook,old\n'), await csv('less.csv', 'job\ncook\n')]
      expect((await tutti('predict', table, old)).stderr).toMatch(
        /old\.csv line 3: column 1 \(age\) is not a number — expected a number, got 'old' \(fix the line, or list the text in --missing-values\)\n$/,
      )
      expect((await tutti('predict', table, old, '--missing-values', 'old')).stdout.trim().split('\n')).toHaveLength(2)
      expect((await tutti('predict', table, less)).stderr).toMatch(/less\.csv lacks column age — expected job, age, got job/)
    })

    it('matches columns by position without a header, and rejects one column too many', async () => {
      const path = await csv('bare.csv', '10,cook,40,x\n10,clerk,20,y\n')
      const byPlace = new ColumnTransformer([
        ['all', new StandardScaler(), [2]],
        ['words', new OneHotEncoder(), [1]],
      ])
      const known = byPlace.fit([
        [10, 'clerk', 40],
        [10, 'cook', 20],
      ])
      new TrainedModel(choice, weights, { preparation: known, classes: ['a', 'b'] }).save(table)
      expect((await tutti('predict', table, path)).stderr).toContain(
        'bare.csv has one more column than the training data — expected 3, got 4 (if one is the target, ignore it with --target: last, first, or its number from 0)',
      )
      expect((await tutti('predict', table, path, '--target', 'last')).stdout).toBe('a,0.982014\nb,0.999665\n')
    })

    it('matches columns with duplicate names as in training', async () => {
      const rows = data.fromArrays({
        features: [
          [20, 1],
          [40, 3],
        ],
        featureNames: ['age', 'age'],
      })
      new TrainedModel(identity, values, { preparation: new StandardScaler().fit(rows), classes: ['a', 'b'] }).save(table)
      expect((await tutti('predict', table, await csv('double.csv', 'age,name,age\n40,x,2\n20,y,3\n'))).stdout).toBe(
        'a,0.731059\nb,0.880797\n',
      )
    })

    it('scales rows as data.standardise did in training', async () => {
      const raw = data.fromArrays({ features: [[20], [40]], featureNames: ['age'] })
      const one = nn.mlp([1, 1], 'one')
      const known = tableOfRows(data.standardise(raw))
      const trained = new TrainedModel(one, { 'd1.weight': Float32Array.of(1), 'd1.bias': Float32Array.of(0) }, known)
      trained.save(table)
      expect((await tutti('predict', table, await csv('ages.csv', 'name,age\nAda,30\nBob,50\n'))).stdout).toBe('0\n2\n')
      // An array has neither names nor a label.
      const header = `{'descr': '<f8', 'fortran_order': False, 'shape': (2, 1), }`.padEnd(117)
      const array = Buffer.concat([Buffer.from(`\x93NUMPY\x01\0v\0${header}\n`, 'latin1'), Buffer.from(Float64Array.of(30, 50).buffer)])
      await writeFile(join(home, 'ages.npy'), array)
      expect((await tutti('predict', table, join(home, 'ages.npy'))).stdout).toBe('0\n2\n')
      expect([...(await trained.predict(raw)).values]).toEqual([-1, 1])
      expect([...(await trained.predict(data.standardise(raw))).values]).toEqual([-1, 1])
    })
  })
})
