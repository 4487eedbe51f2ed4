import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('untidy-tables')

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

it('data show describes all rows, and shows dates', async () => {
  const { stdout } = await tutti('data', 'show', save('gaps.csv', 'day,remark\n2024-01-31,late\n2024-02-05,\n'))
  expect(stdout).toMatch(/2 rows, 2 columns\n.*day +dates .*2024-01-31 … 2024-02-05/s)
})

it('predict reads other spellings of the same rows', async () => {
  const rows = Array.from({ length: 20 }, (_, i) => `2024-03-${i + 10},${i === 3 ? 'unknown' : i % 7},${i % 2 ? 'unknown' : 'a'},${i}.5\n`)
  const model = join(folder, 'model')
  await tutti('fit', save('train.csv', `day,age,kind,y\n${rows.join('')}`), '--estimator', 'ridge', '--out', model)
  const predict = async (text: string) => (await tutti('predict', model, save('new.csv', text))).stdout
  const expected = await predict('day,age,kind\n2024-03-05,,a\n2024-03-25,2,unknown\n')
  expect(expected.trim().split('\n')).toHaveLength(2)
  expect(await predict('DAY,Age,kind\n05/03/2024,unknown,a\n25/03/2024,2,unknown\nSource: our shop\n')).toBe(expected)
})
