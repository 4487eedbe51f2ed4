/** A column that a model does not read leaves only its name in the files of that model. */
import { globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { data, GaussianNB, GridSearchCV, load, LogisticRegression, Pipeline, VotingClassifier } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { workingFolder } from '../working-folder.ts'

const home = workingFolder('unused-columns')
const rows = Array.from({ length: 200 }, (_, row) => ({
  mail: `person.${row}@example.org`,
  age: 20 + ((row * 7) % 50),
  plan: ['basic', 'plus', 'family'][row % 3],
  stays: (row * 7) % 50 > 20 ? 'yes' : 'no',
}))
writeFileSync(`${home}/rows.csv`, [Object.keys(rows[0]), ...rows.map(Object.values)].join('\n'))

const filesWithMail = (pattern: string) =>
  globSync(pattern).filter((file) => statSync(file).isFile() && readFileSync(file).includes('@example'))

it.each([
  ['fit', 'fit rows.csv --estimator logistic-regression'],
  ['search', 'fit rows.csv --estimator logistic-regression,decision-tree,gaussian-nb --trials 3'],
  ['network', 'run --data rows.csv --model mlp:4 --steps 2'],
])('the folder of a %s has no id, and still predicts and explains', async (out, line) => {
  await tutti(...`${line} --target stays --fabric virtual --out ${out}`.split(' '))
  expect(globSync(`${out}/{background,profile}.json`)).toHaveLength(2)
  expect(filesWithMail(`${out}/**`)).toEqual([])
  for (const command of ['predict', 'explain']) {
    const { exitCode, stderr } = await tutti(command, out, 'rows.csv', '--json')
    expect(exitCode, stderr).toBe(0)
  }
})

const pipeline = (last = new LogisticRegression()) => new Pipeline(['auto', last])

it.each([
  ['pipeline', () => pipeline()],
  [
    'vote',
    () =>
      new VotingClassifier({
        estimators: [
          ['line', pipeline()],
          ['bayes', pipeline(new GaussianNB() as never)],
        ],
      }),
  ],
  ['grid', () => new GridSearchCV({ estimator: pipeline(), paramGrid: { C: [1, 2] }, cv: 2 })],
])('a saved %s has no id', async (name, make) => {
  const model = await make().fit(data.fromRecords(rows, { target: 'stays' }), { fabric: 'virtual' })
  model.save(`${name}.safetensors`)
  expect(filesWithMail(`${name}.safetensors`)).toEqual([])
  expect(await (await load(`${name}.safetensors`)).predictRows(rows)).toEqual(await model.predictRows(rows))
})
