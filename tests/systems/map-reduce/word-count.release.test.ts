/** `fab-mapreduce` counts like one loop over the text, also if its workers are killed. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { countWords, readRun } from '../../../dist/index.js'
import { hasMpi } from '../../contracts/built.ts'
import { mapReduceBytes } from '../map-reduce-bytes.ts'
import { messageBytes } from '../traffic.ts'

const words = Array.from({ length: 3000 }, (_, at) => ['größe', '東京', 'the', `w${(at * at) % 97}`][at % 4]!)
const text = words.map((word, at) => (at % 7 === 0 ? `${word.replace(/^./, (letter) => letter.toUpperCase())},\n` : `${word} `)).join('')
const right = new Map<string, number>()
for (const word of words) right.set(word, (right.get(word) ?? 0) + 1)

const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-words-'))
const crash = (rank: number, afterOperations: number) => ({ rank, kind: 'crash', afterOperations }) as const
const bytesOf = (list: Iterable<string>): number => [...list].reduce((sum, word) => sum + 8 + Buffer.byteLength(word), 0)

it('counts each word once, wherever the splits and the jobs end', async () => {
  const counts = await countWords(text, { fabric: 'virtual', workers: 3, systemOptions: { splits: 7, jobBytes: 5001 } })
  expect(counts).toEqual(right)
  expect([...counts.keys()].slice(0, 3)).toEqual(['größe', 'the', '東京'])
})

it.each([
  [false, 4, bytesOf(words)],
  [true, 1, bytesOf(right.keys())],
])('sends the bytes of its formula, with combine %s', async (combine, splits, pairs) => {
  const out = folder()
  await countWords(text, { fabric: 'virtual', workers: 3, out, systemOptions: { combine, splits } })
  const job = { splits, partitions: 3, broadcast: 4, pairs, outputs: bytesOf(right.keys()) }
  expect(messageBytes(readRun(out))).toBe(mapReduceBytes(4, [job]))
})

it('does not send many pairs from a worker to itself', async () => {
  const out = folder()
  const systemOptions = { combine: false, splits: 1, partitions: 1 }
  const counts = await countWords('the '.repeat(9000), { fabric: 'virtual', workers: 2, out, systemOptions })
  expect(counts.get('the')).toBe(9000)
  expect(messageBytes(readRun(out))).toBeLessThan(200)
})

it('gives the same counts if the threads of a mapper and a reducer are killed', async () => {
  // Operation 3 of a worker reports its first map task. Operation 9 is part of the shuffle, even if the worker has taken over a second task.
  const out = folder()
  const faults = [crash(1, 3), crash(3, 9)]
  expect(await countWords(text, { fabric: 'threads', workers: 4, systemOptions: { splits: 4 }, faults, out })).toEqual(right)
  expect(readRun(out).ranks.flatMap(({ rank, error }) => (error ? [rank] : []))).toEqual([1, 3])
})

it.runIf(hasMpi())('on mpi, a killed process ends the run, which resumes with the same counts', async () => {
  const out = folder()
  const how = { fabric: 'mpi', workers: 3, out, checkpointEverySeconds: 0, systemOptions: { splits: 2, jobBytes: 2000 } } as const
  await expect(countWords(text, { ...how, faults: [crash(2, 40)] })).rejects.toMatchObject({ code: 'PEER_LOST' })
  expect(await countWords(text, { ...how, resume: out })).toEqual(right)
})

it('accepts an empty text, and rejects other values in one line', async () => {
  expect(await countWords('', { fabric: 'virtual', workers: 3 })).toEqual(new Map())
  await expect(countWords(['a'] as never)).rejects.toThrow('countWords: invalid text — expected a string or bytes')
})
