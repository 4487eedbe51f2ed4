import { readdirSync, readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { threadId } from 'node:worker_threads'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { runCleanups } from '../before-exit.ts'
import { Replacement, replaceFile, temporaryName } from './replace-file.ts'

const dir = tempFolder('replace')

describe('replaceFile', () => {
  it('replaces the file and leaves no temporary file', () => {
    const path = join(dir, 'deep', 'file.bin')
    for (const byte of [1, 2]) replaceFile(path, Uint8Array.of(byte))
    expect([...readFileSync(path)]).toEqual([2])
    expect(readdirSync(join(dir, 'deep'))).toEqual(['file.bin'])
    expect(() => replaceFile(join(path, 'below'), Uint8Array.of(3))).toThrow(/^out: cannot write/)
  })

  it('leaves no temporary file if the process must end at once', () => {
    using _ = new Replacement(join(dir, 'ended', 'file.bin'))
    expect(readdirSync(join(dir, 'ended'))).toHaveLength(1)
    runCleanups()
    expect(readdirSync(join(dir, 'ended'))).toEqual([])
  })

  it('uses a temporary name that is unique to the host, process and thread', () => {
    const parts = temporaryName('/a/model.bin').replace('/a/model.bin.', '').split('.')
    expect(parts.slice(-3)).toEqual([String(process.pid), String(threadId), 'tmp'])
    expect(parts.slice(0, -3).join('.')).toBe(hostname())
  })
})
