import { afterAll, beforeAll } from 'vitest'
import { tempFolder } from './temp-folder.ts'

/** Creates a temporary folder that is the working directory during the tests of a file. */
export function workingFolder(name: string): string {
  const folder = tempFolder(name)
  const before = process.cwd()
  beforeAll(() => process.chdir(folder))
  afterAll(() => process.chdir(before))
  return folder
}
