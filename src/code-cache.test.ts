import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { runInNewContext } from 'node:vm'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../tests/temp-folder.ts'
import { extendCodeCaches, loadScript, runScript, writeCodeCache } from './code-cache.ts'

const folder = tempFolder('code-cache')
let numScripts = 0

function cachedScript(code: string) {
  const file = join(folder, `${numScripts++}.js`)
  writeFileSync(file, code)
  const load = () => {
    const script = loadScript(pathToFileURL(file))
    return { value: script.runInThisContext() as unknown, usedCache: script.cachedDataRejected === false }
  }
  return { file, cache: writeCodeCache(file), load }
}

describe('loadScript', () => {
  it('uses the cache', () => {
    expect(cachedScript('1 + 2').load()).toEqual({ value: 3, usedCache: true })
  })

  it('ignores the cache of other code with the same length', () => {
    const { file, load } = cachedScript('2 + 3')
    writeFileSync(file, '2 * 3')
    expect(load()).toEqual({ value: 6, usedCache: false })
  })

  it('ignores a cache that is damaged, empty or missing', () => {
    const { cache, load } = cachedScript('3 + 4')
    const damaged = readFileSync(cache).map((byte, index, { length }) => (index === length - 9 ? ~byte : byte))
    for (const spoil of [() => writeFileSync(cache, damaged), () => writeFileSync(cache, ''), () => rmSync(cache)]) {
      spoil()
      expect(load()).toEqual({ value: 7, usedCache: false })
    }
  })

  it('runs in the context of the caller, which may belong to a test runner', () => {
    const url = pathToFileURL(cachedScript('Float32Array').file)
    const other = runInNewContext('globalThis')
    expect(runScript(url)).toBe(Float32Array)
    expect(runScript(url, other)).toBe(other.Float32Array)
  })

  it('explains a missing script as the result of a bundler', () => {
    const { file, load } = cachedScript('4 + 5')
    rmSync(file)
    expect(load).toThrow(/mark tutti as external/)
  })
})

it('extendCodeCaches adds the functions that were called', () => {
  const { cache, load } = cachedScript('(() => (text) => text.trim().split(",").map(Number).filter(Number.isFinite))()')
  const before = statSync(cache).size
  const parse = load().value as (text: string) => number[]
  expect(parse(' 1,x,2')).toEqual([1, 2])
  extendCodeCaches()
  expect(statSync(cache).size).toBeGreaterThan(before)
  expect(load().usedCache).toBe(true)
})
