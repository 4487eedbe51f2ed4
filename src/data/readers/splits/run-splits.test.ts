import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readFile } from '../read-file.ts'
import type { FileSplit } from './file-split.ts'
import { listSplits } from './list-splits.ts'
import { readSplit, runSplits } from './run-splits.ts'
import { tempFolder } from '../../../../tests/temp-folder.ts'

const folder = tempFolder('splits')
const numbers = Array.from({ length: 2000 }, (_, row) => row)

async function readBySplits(field: (row: number) => string) {
  const path = join(folder, 'table.csv')
  writeFileSync(path, `text,x\n${numbers.map((row) => `${field(row)},${row}\n`).join('')}`)
  const splits = (await listSplits(path, {}, { splitBytes: 9000 }))!
  async function* run(batch: readonly FileSplit[]) {
    for (const split of batch) yield readSplit(split, (context) => readFile(path, { target: 'none', ignore: ['text'] }, context))
  }
  const found = { values: [] as number[], isJoined: false }
  for await (const { split, value } of runSplits(run, splits)) {
    found.values.push(...value.features.values)
    found.isJoined ||= split.pieces.some(({ start, end }) => end > start + 1)
  }
  return found
}

it.each(['"one,1\ntwo,2\n""three"""', '"one,1\ntwo,2\nthree,3\n"', 'a screen of 15" or so'])('cuts between rows with %j', async (text) => {
  expect(await readBySplits(() => text)).toEqual({ values: numbers, isJoined: false })
})

it('joins the splits around a cut inside a long field', async () => {
  const long = `"${'like a row,7\n'.repeat(4000)}"`
  expect(await readBySplits((row) => (row === 1200 ? long : 'a few more words'))).toEqual({ values: numbers, isJoined: true })
})

it('names the true line of a bad row', async () => {
  await expect(readBySplits((row) => (row === 1500 ? 'a,b' : '"a text with\ntwo lines"'))).rejects.toThrow('line 3002: wrong number')
})
