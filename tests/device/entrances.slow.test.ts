/** Every way to use a trained model gives the CPU's result on XLA's CPU plugin, and really computes there. */
import { globSync, mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { lacksPlugins, relativeError } from './plugins.ts'
import { load, predictFile } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { runCommand } from '../cli/start-command.ts'
import { serve } from '../cli/start-server.ts'
import { tones, wav, write, writeRecordings } from '../media/made-up.ts'
import { reviews, tinyEncoder } from '../pretrained/tiny-encoders.ts'
import { tinyGpt2 } from '../pretrained/tiny-gpt2.ts'
import { tempFolder } from '../temp-folder.ts'
import { release } from '../slow.ts'

const home = tempFolder('device-entrances')
const at = (name: string): string => join(home, name)
/** A word that starts with @ is a path in the folder. */
const words = (line: string): string[] => line.split(' ').map((word) => (word.startsWith('@') ? at(word.slice(1)) : word))
const table = (name: string, header: string, rows: readonly string[]): string => write(at(name), `${[header, ...rows].join('\n')}\n`)
const numbersIn = (value: unknown): number[] => (JSON.stringify(value).match(/-?\d+\.\d+(e-\d+)?/g) ?? []).map(Number)

async function result(line: string) {
  const { exitCode, stdout, stderr } = await tutti(...words(`${line} --json`))
  expect(exitCode, stdout + stderr).toBe(0)
  return JSON.parse(stdout)
}

/** Each test has an empty cache, so its programs show what the device has compiled. */
let cache = ''
const numPrograms = (): number => globSync('tutti/xla/*', { cwd: cache, exclude: ['**/*.lock', '**/*.json'] }).length

function emptyCache(): void {
  cache = mkdtempSync(at('cache-'))
  vi.stubEnv('XDG_CACHE_HOME', cache)
}

/** Runs a command on both processors. */
async function onBoth(line: string, gpuFlags = '') {
  const [cpu, before] = [await result(line), numPrograms()]
  const gpu = await result(`${line} --device gpu${gpuFlags}`)
  expect(numPrograms()).toBeGreaterThan(before)
  return { cpu, gpu }
}

describe.skipIf(lacksPlugins())('on the device', () => {
  beforeAll(async () => {
    const rows = Array.from({ length: 1500 }, (_, row) => `${row % 7},${(row * 0.37) % 3},${row % 7 > 3 ? 'a' : 'b'},${row % 2},${row % 3}`)
    table('rows.csv', 'x,y,label,u,v', rows)
    const lines = reviews(64).map(({ text, label }) => `${text},${label}`)
    table('reviews.csv', 'text,label', lines)
    await result('run --data @rows.csv --target label --steps 20 --out @network')
  })
  beforeEach(() => {
    emptyCache()
    return () => void vi.unstubAllEnvs()
  })

  it('predictFile writes the same values with one program, and other ones with bfloat16', release, async () => {
    const written = async (options: Parameters<typeof predictFile>[3]) => {
      await predictFile(at('network'), at('rows.csv'), at('out.csv'), { workers: 1, ...options })
      return Array.from(readFileSync(at('out.csv'), 'utf8').matchAll(/,([\d.]+)$/gm), ([, probability]) => Number(probability))
    }
    const cpu = await written({})
    expect(relativeError(await written({ device: 'gpu' }), cpu)).toBeLessThan(1e-5)
    expect(numPrograms()).toBe(1)
    const rounded = relativeError(await written({ device: 'gpu', precision: 'bfloat16' }), cpu)
    expect(rounded).toBeGreaterThan(1e-5)
    expect(rounded).toBeLessThan(0.02)
  })

  it('evaluate scores a table on two workers, and several targets', async () => {
    const one = await onBoth('evaluate @network @rows.csv --out @report', ' --workers 2')
    expect(one.gpu.accuracy).toBeCloseTo(one.cpu.accuracy, 6)
    await result('run --data @rows.csv --target u,v --task values --steps 2 --out @several')
    const several = await onBoth('evaluate @several @rows.csv --target u,v')
    expect(several.gpu.loss).toBeCloseTo(several.cpu.loss, 4)
  })

  it('evaluate gives the perplexity of a language model with at most three programs', release, async () => {
    const lines = Array.from({ length: 21 }, (_, row) => 'a b '.repeat(8).slice(0, 1 + ((row * 5) % 30)))
    write(at('texts.txt'), lines.join('\n'))
    const { cpu, gpu } = await onBoth(`evaluate ${tinyGpt2} @texts.txt --out @report`)
    expect(gpu.tokens).toBe(cpu.tokens)
    expect(gpu.perplexity / cpu.perplexity).toBeCloseTo(1, 4)
    expect(numPrograms()).toBeLessThanOrEqual(3)
  })

  it('fit embeds the texts, and its model predicts and serves without a later compilation', async () => {
    const fit = `fit @reviews.csv --target label --estimator logistic-regression --embed ${tinyEncoder()} --embed-columns text`
    // This process would remember the embeddings.
    const { exitCode, stderr } = await runCommand(words(`${fit} --device gpu --out @embedded`))
    expect(exitCode, stderr).toBe(0)
    expect(numPrograms()).toBeGreaterThan(0)
    const rows = [{ text: 'good' }, { text: 'bad film '.repeat(7) }, { text: 'good story '.repeat(30) }]

    emptyCache()
    const { child, post } = await serve(at('embedded'), '--device', 'gpu')
    onTestFinished(() => void child.kill())
    const ready = numPrograms()
    const served = []
    for (const row of rows) served.push((await post([row])).predictions[0].classes[0].probability)
    expect([ready > 0, numPrograms()]).toEqual([true, ready])

    await result(`${fit} --out @on-cpu`)
    const expected = (await (await load(at('on-cpu'))).predictRows(rows)).map(({ probability }) => probability!)
    expect(relativeError(served, expected)).toBeLessThan(1e-3)
  })

  it('a run scores its recordings, and threads decode them for one GPU', release, async () => {
    writeRecordings(at('words'), 70)
    const { score } = await result('run --data @words/list.csv --split by:speaker --steps 2 --device gpu --out @of-words')
    expect(score.rows).toBeGreaterThan(0)
    // The last scoring has already compiled the program for predictions.
    const compiled = numPrograms()
    write(at('words/broken.wav'), wav(tones('ab')).subarray(0, 300))
    const [cpu, gpu] = [await result('predict @of-words @words'), await result('predict @of-words @words --device gpu --workers 1')]
    expect(numPrograms()).toBe(compiled)
    expect(relativeError(numbersIn(gpu.predictions), numbersIn(cpu.predictions))).toBeLessThan(1e-4)
    expect([gpu.rows, gpu.notes]).toEqual([70, cpu.notes])

    emptyCache()
    const scores = await onBoth('evaluate @of-words @words/list.csv --out @report', ' --workers 1')
    expect(scores.gpu.accuracy).toBe(scores.cpu.accuracy)
  })

  it('a run translates its test sentences', release, async () => {
    const pairs = reviews(40).map(({ text, label }) => `${text.split(' ').slice(0, 4).join(' ')},very ${label}`)
    table('pairs.csv', 'from,to', pairs)
    const line = 'run --data @pairs.csv --target to --task text --epochs 1 --device gpu --out @translator'
    const { exitCode, stderr } = await runCommand(words(line))
    expect(exitCode, stderr).toBe(0)
    expect(stderr.split('translating the test sentences')[1]).toMatch(/compiling the model for the software device/)
  })

  it.each([
    ['predict @trees @rows.csv --device gpu', /predict: .* cannot use a GPU/],
    ['evaluate @trees @rows.csv --device gpu', /evaluate: .* cannot use a GPU/],
    ['serve @trees --port 0 --device gpu', /serve: .* cannot use a GPU/],
    ['fit @rows.csv --target label --device gpu --out @refused', /estimators cannot use a GPU/],
    ['predict @network @rows.csv --precision bfloat16', /precision applies only to a GPU/],
  ])('tutti %s is refused', release, async (line, message) => {
    await result('fit @rows.csv --target label --estimator decision-tree --resume-or-start --out @trees')
    const { exitCode, stderr } = await tutti(...words(line))
    expect(exitCode).toBeGreaterThan(0)
    expect(stderr.trim().split('\n')).toEqual([expect.stringMatching(message)])
  })
})
