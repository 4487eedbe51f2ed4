/** The rows of `adult`, divided by age, so that no site has a fair sample. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ColumnTransformer, data, type Dataset, OneHotEncoder, StandardScaler } from 'tutti'
import { widthOf } from '../../src/data/sparse.ts'

export const target = 'class'

export const byAge = (age: number): number => (age < 30 ? 0 : age < 50 ? 1 : 2)

export const columnsOf = (rows: Dataset): readonly string[] =>
  rows.featureNames ?? Array.from({ length: widthOf(rows) }, (_, at) => `x${at}`)

/** @param siteOf - The site of a row, from its age and its place in the order of ages, from 0 to 1 */
export function divide(all: Dataset, siteOf: (age: number, place: number) => number): Dataset[] {
  const ageOf = (row: number): number => all.features.values[row * widthOf(all)]!
  const parts: number[][] = []
  for (const [at, row] of [...Array(all.rows).keys()].sort((a, b) => ageOf(a) - ageOf(b)).entries()) {
    const site = siteOf(ageOf(row), at / all.rows)
    parts[site] ??= []
    parts[site].push(row)
  }
  return parts.map((rows) =>
    data.take(
      all,
      rows.sort((a, b) => a - b),
    ),
  )
}

/** Returns the path of the table. */
export function writeCsv(path: string, rows: Dataset): string {
  const [width, { values }] = [widthOf(rows), rows.features]
  const cellsOf = (row: number) =>
    Array.from(values.subarray(row * width, (row + 1) * width), (value, at) => rows.categories?.[at]?.[value] ?? value)
  const lines = Array.from({ length: rows.rows }, (_, row) => [...cellsOf(row), rows.classes![rows.target!.values[row]!]])
  writeFileSync(path, [[...columnsOf(rows), target], ...lines].join('\n'))
  return path
}

/** Flower cannot agree on a preprocessing, so both sides get rows that are scaled and encoded already. */
export function writePrepared(folder: string, all: Dataset, parts: readonly Dataset[]): { files: string[]; test: string; width: number } {
  const steps = new ColumnTransformer(
    [
      ['numbers', new StandardScaler(), 'numbers'],
      ['words', new OneHotEncoder(), 'words'],
    ],
    { sparseThreshold: 0 },
  ).fit(all)
  function write(name: string, raw: Dataset): string {
    const rows = steps.transform(raw)
    writeFileSync(join(folder, `${name}.f32`), Float32Array.from(rows.features.values))
    writeFileSync(join(folder, `${name}.i32`), Int32Array.from(rows.target!.values))
    return writeCsv(join(folder, `${name}.csv`), rows)
  }
  const files = parts.map((rows, site) => write(`site-${site}`, rows))
  return { files, test: write('test', all.test!), width: steps.getFeatureNamesOut().length }
}

/** The rule `ranges` for `adult`. */
export function rangesOf(all: Dataset): object {
  const numbers = [
    [17, 90],
    [0, 500_000],
    [1, 16],
    [0, 20_000],
    [0, 3000],
    [1, 99],
  ]
  const columns = columnsOf(all).map((name, at) => [name, all.categories?.[at] ?? numbers.shift()])
  return { ...Object.fromEntries(columns), [target]: all.classes }
}
