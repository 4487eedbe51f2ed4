import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { tutti } from '../../../tests/cli/run-command.ts'

let file: string
beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tutti-data-'))
  file = join(folder, 'people.json')
  const people = [
    { name: 'Ada', tags: ['a'], age: 40, at: { x: 1 }, paid: 'yes' },
    { name: 'Bob', tags: [], age: 20, at: { x: 2 }, paid: 'no' },
  ]
  await writeFile(file, JSON.stringify(people))
})
afterAll(async () => {
  await rm(join(file, '..'), { recursive: true, force: true })
})

it('tutti data show suggests --ignore for lists and objects, and then reads the file', async () => {
  const { exitCode, stderr } = await tutti('data', 'show', file)
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/column 1 \(tags\) contains lists or objects .* --ignore tags,at\)\n$/)])
  const shown = JSON.parse((await tutti('data', 'show', file, '--ignore', 'tags,at', '--json')).stdout)
  expect(shown.columns.map(({ name }: { name: string }) => name)).toEqual(['name', 'age', 'paid'])
})
