/** `rec-cosine-mr` recommends the texts that scikit-learn finds most similar. */
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readRun, recommendTexts } from '../../../dist/index.js'
import { mapReduceBytes } from '../map-reduce-bytes.ts'
import { messageBytes } from '../traffic.ts'

const similarities = ['cosine', 'jaccard', 'euclidean'] as const
const golden = JSON.parse(readFileSync(new URL('../../golden/similar-texts.json', import.meta.url), 'utf8')) as Readonly<
  Record<'items' | 'queries', readonly string[]> & Record<(typeof similarities)[number], readonly (readonly number[])[]>
>
const { items, queries } = golden
const how = { queries, count: 6, fabric: 'virtual', workers: 2 } as const

it.each(similarities)('%s equals scikit-learn', async (similarity) => {
  const expected = golden[similarity].map((row) =>
    [...row.entries()]
      .filter(([, value]) => value > 0)
      .sort((a, b) => b[1] - a[1])
      .slice(0, how.count)
      .map(([item, value]) => ({ item, similarity: expect.closeTo(value, 6) as number })),
  )
  expect(await recommendTexts(items, { ...how, similarity, systemOptions: { batch: 5 } })).toEqual(expected)
})

it('sends the bytes of its formula', async () => {
  const out = mkdtempSync(join(tmpdir(), 'tutti-cosine-'))
  await recommendTexts(items, { ...how, out })
  const termsOf = (texts: readonly string[]): number => new Set(texts.flatMap((text) => text.split(' '))).size
  const inHalves = (texts: readonly string[]): number => termsOf(texts.slice(0, texts.length / 2)) + termsOf(texts.slice(texts.length / 2))
  const all = [...items, ...queries]
  const [terms, ofJobs] = [termsOf(all), items.reduce((sum, text) => sum + termsOf([text]), 0)]
  const lists = 2 * 12 + 8 * queries.length * how.count
  const jobs = [
    { broadcast: 0, pairs: 8 * inHalves(all), outputs: 8 * terms },
    { broadcast: 8 * terms, pairs: 12 * (inHalves(items) + ofJobs), outputs: 12 * (termsOf(items) + ofJobs) },
    { broadcast: 20 + 12 * (terms + ofJobs), pairs: lists, outputs: lists },
  ].map((job) => ({ ...job, splits: 2, partitions: 2 }))
  expect(messageBytes(readRun(out))).toBe(mapReduceBytes(3, jobs))
})

it('without queries, each text gets the other texts that share a term with it', async () => {
  const lists = await recommendTexts(['red apple', 'green apple pie', 'blue sky', 'red apple', ''])
  expect(lists.map((list) => list.map(({ item }) => item))).toEqual([[3, 1], [0, 3], [], [0, 1], []])
})

it('ignores terms that are more common than maxDf', async () => {
  expect(await recommendTexts(['the cat', 'the dog', 'the cow'], { systemOptions: { maxDf: 0.9 } })).toEqual([[], [], []])
})

it('rejects invalid texts and options in one line', async () => {
  await expect(recommendTexts([])).rejects.toThrow('recommendTexts: invalid items — expected a list of at least one text')
  await expect(recommendTexts(items, { queries: [3] as never })).rejects.toThrow('invalid queries')
  await expect(recommendTexts(items, { count: 0 })).rejects.toThrow('option count — expected an integer ≥ 1')
})
