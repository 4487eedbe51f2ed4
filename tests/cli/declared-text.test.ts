/** A model reads new rows by the rules of its training rows, whatever types their source declares. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parquetWriteFile } from 'hyparquet-writer'
import { expect, it } from 'vitest'
import { data, DecisionTreeClassifier, Pipeline } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'
import { asFirstRecord } from '../first-record.ts'

const home = tempFolder('declared-text')
const [parquet, csv, json, sheet] = ['parquet', 'csv', 'json', 'xlsx'].map((ending) => join(home, `rows.${ending}`))
const codes = ['NA', null, '007', '7', '1.1', '1.10']
const records = codes.map((code, at) => ({ code, size: at < 2 ? null : 1, label: code ?? 'gap' }))
const repeated = Array.from({ length: 10 }, () => records).flat()
parquetWriteFile({
  filename: parquet,
  columnData: (['code', 'size', 'label'] as const).map((name) => ({ name, data: repeated.map((row) => row[name]) })),
})
writeFileSync(csv, `code,size\n${records.map(({ code, size }) => `${code ?? ''},${size ?? 'NA'}\n`).join('')}`)
writeFileSync(json, JSON.stringify(records))

it.each([
  [false, ['NA', 'gap', '007', '7', '1.1', '1.10']],
  [true, ['gap', 'gap', '007', '007', '1.1', '1.1']],
])('gives the same answers for all sources after training with guessTypes: %s', async (guessTypes, expected) => {
  const model = await new Pipeline(['auto', new DecisionTreeClassifier()]).fit(
    await data.readFile(parquet, { guessTypes, unlabelled: 'drop' }),
  )
  expect((await model.predictRows(records)).map(({ prediction }) => prediction)).toEqual(expected)
  const path = join(home, 'model.safetensors')
  model.save(path)
  await tutti('predict', path, json, '--keep-all', '-o', sheet)
  for (const file of [parquet, csv, json, sheet]) {
    const { stdout, stderr } = await tutti('predict', path, file)
    expect(
      stdout.split('\n', 6).map((line) => line.split(',')[0]),
      file + stderr,
    ).toEqual(expected)
  }
})

it.each([false, true])('resumes a run with the types of its start; from tutti 0.4.0: %s', async (isOld) => {
  const out = join(home, `run-${isOld}`)
  await tutti('run', '--data', parquet, '--model', 'mlp:2', '--steps', '1', '--out', out, ...(isOld ? ['--guess-types'] : []))
  const file = join(out, 'command.json')
  if (isOld) writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), guessTypes: undefined }))
  if (isOld) asFirstRecord(out, 2)
  const { exitCode, stderr } = await tutti('run', '--resume', out, '--steps', '2')
  expect(exitCode, stderr).toBe(0)
})
