/** Every damaged file gives a result or one clear line. `FUZZ_TRIES=5000 FUZZ_SEED=2 npx vitest run tests/fuzz/parsers` tries more. */
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { rng } from '../../src/base/rng.ts'
import { release } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { CappedReader } from './capped-reader.ts'
import { mutated, pick } from './mutate.ts'
import { validFiles, type Writers } from './valid-files.ts'
import { unchanged } from './writers.ts'

const [tries, firstSeed] = [Number(process.env['FUZZ_TRIES'] ?? 150), Number(process.env['FUZZ_SEED'] ?? 1)]
const folder = tempFolder('fuzz')
const reader = new CappedReader()
afterAll(() => reader.close())

/** Returns the faults, and keeps their files in `.build/fuzz`. */
async function fuzz(writers: Writers, seed: number, count: number): Promise<string[]> {
  const random = rng(seed)
  const faults: string[] = []
  for (let trial = 0; trial < count && faults.length < 10; trial++) {
    const [ending, write] = pick(random, Object.entries(writers))
    const name = `${seed}-${trial}-${ending}`
    const [path, kept] = [join(folder, name), join('.build', 'fuzz', name)]
    writeFileSync(path, mutated(write, random))
    const { kind, text } = await reader.open(path)
    if (kind === 'fault') {
      cpSync(path, kept)
      faults.push(`${kept}: ${text}`)
    }
    rmSync(path)
  }
  return faults
}

const formats = Object.entries(validFiles)

it.each(formats)('%s: valid files open, and a few damaged ones cause no fault', async (_, writers) => {
  for (const [name, write] of Object.entries(writers)) {
    writeFileSync(join(folder, name), write(unchanged))
    expect(await reader.open(join(folder, name)), name).toEqual({ kind: 'result', text: '' })
  }
  expect(await fuzz(writers, 0, 5)).toEqual([])
})

it.each(formats)('%s: many damaged files cause no fault', { ...release, timeout: 1000 * tries }, async (_, writers) => {
  expect(await fuzz(writers, firstSeed, tries)).toEqual([])
})
