import { expect, test } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { fromRecords } from '../../data/convert/from-records.ts'
import { changeDataset, makeDataset } from '../../data/make-dataset.ts'
import { sparseFeatures } from '../../data/sparse.ts'
import { columnFacts } from './column-facts.ts'
import { assumptions, classesAlike, columnsAlike, leftOut, numbersAsClasses } from '../../workflows/read/column-notes.ts'

test('columnFacts counts the zeros of sparse rows', () => {
  const rows = { starts: Int32Array.of(0, 2, 3), columns: Int32Array.of(0, 1, 1), values: Float32Array.of(4, 1, 3) }
  const dataset = makeDataset({ name: 'rows', features: sparseFeatures(rows, 3, 'rows'), normalize: { scale: 1, shift: 0 } })
  expect(columnFacts(dataset).map(({ range }) => range!.join())).toEqual(['0,2,4', '1,2,3', '0,0,0'])
})

test('numbersAsClasses warns of many numeric classes, unless --task was given', () => {
  const rows = (classes: readonly string[]) =>
    fromArrays({
      features: new Float32Array(classes.length),
      shape: [classes.length, 1],
      target: Int32Array.from(classes, (_, i) => i),
      classes,
    })
  const ages = Array.from({ length: 16 }, (_, age) => String(age))
  expect(numbersAsClasses(rows(ages), undefined)).toEqual([
    'the 16 numbers of the target are learned as classes (--task values learns them as numbers)',
  ])
  expect(numbersAsClasses(rows(ages), 'classes')).toEqual([])
  expect(numbersAsClasses(rows(ages.slice(0, 10)), undefined)).toEqual([])
  expect(numbersAsClasses(rows([...ages, 'older']), undefined)).toEqual([])
})

const reviews = (labels: readonly string[]) =>
  fromRecords(
    Array.from({ length: 30 }, (_, row) => ({ id: `r${row}`, text: `one of ${row} good films`, label: labels[row % labels.length] })),
    { target: 'label' },
  )

test('IDs differ from free text, and their note names the flags that keep them', () => {
  const rows = reviews(['pos', 'neg'])
  expect(columnFacts(rows).map(({ holds }) => holds)).toEqual(['id', 'text', undefined])
  expect(leftOut(['id'], rows)).toEqual([expect.stringContaining('identifies the rows: id (--categorical or --text keeps')])
})

test('columnsAlike names columns that differ only in case, except single letters', () => {
  const named = (...featureNames: string[]) => ({ ...fromArrays({ features: [[1, 2, 3]] }), featureNames })
  expect(columnsAlike(named('tenure', 'age', 'Tenure'))).toEqual([expect.stringContaining("'tenure' and 'Tenure' are separate")])
  expect(columnsAlike(named('t', 'age', 'T'))).toEqual([])
})

test('classes that differ only in case or spaces become one, except single letters', () => {
  const rows = reviews(['so so', 'neg', 'SoSo'])
  expect(rows.classes).toEqual(['neg', 'so so'])
  expect([...assumptions(rows), ...classesAlike(rows)]).toEqual([expect.stringContaining("'so so' and 'SoSo' are read as one class")])
  expect(assumptions(reviews(['a', 'A', 'neg']))).toEqual([])
})

test('the note about a header names no option that the commands lack', () => {
  const assumed = [{ kind: 'header', text: 'line 1 is read as the header; header: false reads it as a row' }] as const
  expect(assumptions(changeDataset(reviews(['pos', 'neg']), { assumed }))).toEqual([
    'line 1 is read as the header (if it is a row, put a line of column names above it)',
  ])
})
