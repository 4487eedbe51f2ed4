import { expect, test } from 'vitest'
import { fromArrays } from '../../data/from-arrays.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { sparseFeatures } from '../../data/sparse.ts'
import { columnFacts, numbersAsClasses } from './column-facts.ts'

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
