import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { joinParts } from './join-parts.ts'

const folder = tempFolder('join')
const files = Array.from({ length: 9 }, (_, i) => join(folder, `part-${i}.csv`))
for (const file of files) writeFileSync(file, '1,2\n')

it('restores a pattern that the shell has expanded', () => {
  const pattern = join(folder, 'part-*.csv')
  expect(joinParts(['fit', '--data', ...files, '--json'])).toEqual(['fit', '--data', pattern, '--json'])
  expect(joinParts(['data', 'show', '--json', ...files])).toEqual(['data', 'show', '--json', pattern])
  expect(joinParts(['exec', '--data', ...files])).toEqual(['exec', '--data', ...files])
})

it('never adds files that were not named', () => {
  expect(joinParts(['run', '--data', ...files.slice(0, 2)])).toEqual(['run', '--data', `{${files[0]},${files[1]}}`])
  expect(() => joinParts(['run', '--data', ...files.slice(1)])).toThrow('put the pattern in quotes')
})
