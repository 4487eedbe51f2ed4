import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from 'vitest'

/** Creates a folder that is removed after the tests. Call it at the top of a test file or of a `describe`. */
export function tempFolder(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), `tutti-${name}-`))
  afterAll(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}
