import { expect, it } from 'vitest'
import { recode } from './recode.ts'

it.each([1, 100])('changes only the codes of %i times four rows', (times) => {
  const repeated = (values: number[]) => Float32Array.from(new Array<number[]>(times).fill(values).flat())
  const into = new Float32Array(8 * times)
  recode(repeated([1, 0, 1, 2, 1, -1, 1, Number.NaN]), 4 * times, [undefined, [7, 8, 9.5]], into)
  expect(into).toEqual(repeated([1, 7, 1, 9.5, 1, -1, 1, Number.NaN]))
})
