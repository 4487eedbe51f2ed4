import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { readCsv } from '../data/readers/read-file.ts'
import { wholeRows } from '../data/rows/whole-rows.ts'
import { checkCodes } from './fit.ts'

const path = join(mkdtempSync(join(tmpdir(), 'tutti-codes-')), 'people.csv')
const rows = Array.from({ length: 30 }, (_, i) => `K${100 + i},${['cook', 'clerk'][i % 2]},${(i * 7) % 11}.5`)
writeFileSync(path, `id,job,hours\n${rows.join('\n')}\n`)

afterEach(() => {
  vi.restoreAllMocks()
})

it('names columns whose numbers were rounded', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
  const stamps = join(dirname(path), 'stamps.csv')
  writeFileSync(
    stamps,
    `at,day\n${rows.map((_, i) => `${1_700_000_001 + ((i * 7) % 11)},2024-01-${10 + (i % 9)}T10:0${i % 7}:01`).join('\n')}\n`,
  )
  checkCodes(await readCsv(stamps, { target: 'none' }), true)
  expect(warn).toHaveBeenCalledExactlyOnceWith(
    expect.stringMatching(/day\) has times that float32 rounds.*at\) has integers that float32 rounds/),
    'TuttiWarning',
  )
  checkCodes(await readCsv(stamps, { target: 'none', dtype: 'float64' }), true)
  expect(warn).toHaveBeenCalledOnce()
})

it('names ids once, and refuses categories unless the learner only splits them', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
  const data = wholeRows(await readCsv(path))
  checkCodes(data, true)
  checkCodes(data, true)
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/without preprocessing: column 0 \(id\) is different/), 'TuttiWarning']])
  expect(() => checkCodes({ ...data, categories: [null, ['a', 'b', 'c']] }, false)).toThrow('has categories')
})
