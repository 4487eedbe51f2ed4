/** The run folder of `autofit`, which is that of `tutti fit`. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { autofit, data, readRun } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'

const customers = fileURLToPath(new URL('../../examples/customers.csv', import.meta.url))
const table = await data.readCsv(customers, { target: 'stays' })
const folder = (): string => join(mkdtempSync(join(tmpdir(), 'tutti-autofit-')), 'run')
const long = { timeout: 240_000 }
const search = { estimators: ['logistic-regression', 'decision-tree'], trials: 2, workers: 1 }
const bytes = (...path: string[]): string => readFileSync(join(...path), 'base64')
const earlierIn = (out: string): string => join(out, 'earlier', readdirSync(join(out, 'earlier'))[0]!)

/** The content of each file in a run folder, without times, measurements and the flags in `options.fit`, which a script lacks. */
function contentOf(dir: string): Record<string, unknown> {
  const isMeasured = /^(id|startedAt|machine|freeBytes|memoryBytes|time)$|[sS]econds$/
  const measurements = ['checkpoint', 'ranks.json', 'summary.json', 'trace.json', 'traffic.json']
  const read = (name: string): unknown => {
    if (measurements.includes(name)) return true
    const text = readFileSync(join(dir, name), 'latin1')
    if (name === 'report.html') return text.replaceAll(/<svg.*?<\/svg>/gs, '').replaceAll(/[\d.]+\W{1,4}(m|Âµ|µ)?s\b/g, '')
    if (!/\.jsonl?$/.test(name)) return text
    const parts = name.endsWith('l') ? text.trim().split('\n') : [text]
    return parts.map((part) =>
      JSON.parse(part, (key, value) => (isMeasured.test(key) || (key === 'fit' && value.flags) ? undefined : value)),
    )
  }
  return Object.fromEntries(readdirSync(dir).map((name) => (name.startsWith('events.') ? ['events', true] : [name, read(name)])))
}

describe('the folder of autofit', () => {
  it('is that of tutti fit after a search, and predicts and explains', long, async () => {
    const [out, ofCommand] = [folder(), folder()]
    const best = await autofit(table, { ...search, out })
    const flags = ['--estimator', search.estimators.join(), '--trials', '2', '--workers', '1', '--out', ofCommand, '--json']
    const printed = JSON.parse((await tutti('fit', '--data', customers, '--target', 'stays', ...flags)).stdout)
    expect(contentOf(out)).toEqual(contentOf(ofCommand))
    expect(readdirSync(out)).toEqual(expect.arrayContaining(['leaderboard.json', 'model.onnx', 'report.html', 'background.json']))
    expect(best.testScores!['accuracy']).toBe(printed.accuracy)
    const { predictions } = JSON.parse((await tutti('predict', out, customers, '--json')).stdout)
    expect(predictions.map((row: { classes: { class: string }[] }) => row.classes[0]!.class)).toEqual(await best.model.predictNames(table))
    expect((await tutti('explain', out, customers)).stdout).toContain('calls')
  })

  it('is that of tutti fit for one estimator', async () => {
    const [out, ofCommand] = [folder(), folder()]
    const { testScores } = await autofit(table, { estimator: 'decision-tree', set: { maxDepth: 3 }, split: 'by:region', out })
    const flags = ['--estimator', 'decision-tree', '--set', 'max-depth=3', '--split', 'by:region', '--out', ofCommand, '--json']
    const printed = JSON.parse((await tutti('fit', '--data', customers, '--target', 'stays', ...flags)).stdout)
    expect(contentOf(out)).toEqual(contentOf(ofCommand))
    expect(testScores).toMatchObject({ accuracy: printed.accuracy })
  })

  it('is that of tutti fit for clusters', long, async () => {
    const [out, ofCommand] = [folder(), folder()]
    const result = await autofit(await data.readCsv(customers, { target: 'none' }), { estimator: 'k-means', set: { nClusters: 3 }, out })
    await tutti('fit', '--data', customers, '--estimator', 'k-means', '--set', 'n-clusters=3', '--out', ofCommand)
    expect(contentOf(out)).toEqual(contentOf(ofCommand))
    expect(result.testScores).toBeUndefined()
  })

  it.each([search, { estimator: 'gaussian-nb' }, { estimator: 'k-neighbors' }])('keeps earlier results: %j', long, async (options) => {
    const out = folder()
    await autofit(table, { estimator: 'decision-tree', out })
    const first = bytes(out, 'model.safetensors')
    await autofit(table, { ...options, out })
    expect(bytes(earlierIn(out), 'model.safetensors')).toBe(first)
    expect(readRun(earlierIn(out)).summary.status).toBe('done')
    const second = bytes(out, 'model.safetensors')
    await autofit(table, { estimator: 'decision-tree', out })
    expect(readdirSync(join(out, 'earlier')).map((name) => bytes(out, 'earlier', name, 'model.safetensors'))).toEqual([first, second])
    expect(existsSync(join(out, 'model.onnx'))).toBe(false)
  })

  it('keeps a model that belongs to no record, unless overwrite is set', async () => {
    const [kept, replaced] = [folder(), folder()]
    for (const out of [kept, replaced]) {
      mkdirSync(out)
      writeFileSync(join(out, 'model.safetensors'), 'mine')
      await autofit(table, { estimator: 'gaussian-nb', out, overwrite: out === replaced })
    }
    expect(readFileSync(join(earlierIn(kept), 'model.safetensors'), 'utf8')).toBe('mine')
    expect(existsSync(join(replaced, 'earlier'))).toBe(false)
  })

  it('is completed by a resumed search, and a finished one starts again', long, async () => {
    const [out, whole, stop] = [folder(), folder(), new AbortController()]
    const options = { ...search, trials: 4 }
    const onProgress = ({ fits }: { fits: number }): void => (fits >= 7 ? stop.abort(new Error('enough')) : undefined)
    await expect(autofit(table, { ...options, out, signal: stop.signal, onProgress })).rejects.toThrow(/enough|interrupted/)
    expect((await tutti('fit', '--resume', out)).stderr).toContain('pass resume to autofit')
    await autofit(table, { ...options, resume: out })
    await autofit(table, { ...options, out: whole })
    const isEmptied = (dir: string, name: string): boolean => name.startsWith('events.') && readFileSync(join(dir, name)).length === 0
    const namesIn = (dir: string): string[] =>
      readdirSync(dir)
        .filter((name) => !isEmptied(dir, name))
        .map((name) => name.replace(/\d+/, 'TIME'))
    expect(namesIn(out)).toEqual(namesIn(whole))
    expect(bytes(out, 'model.safetensors')).toBe(bytes(whole, 'model.safetensors'))
    expect((await autofit(table, { ...options, out, resume: out })).tried).toBe(4)
    expect(bytes(earlierIn(out), 'model.safetensors')).toBe(bytes(whole, 'model.safetensors'))
  })

  it('resumes one estimator after its first fit, but only with the same options', async () => {
    const [out, stop] = [folder(), new AbortController()]
    let fits = 0
    const onEvent = ({ type }: { type: string }): void =>
      type === 'preflight' && ++fits === 2 ? stop.abort(new Error('enough')) : undefined
    const options = { estimator: 'gaussian-nb', onEvent }
    await expect(autofit(table, { ...options, out, signal: stop.signal })).rejects.toThrow()
    await expect(autofit(table, { ...options, test: 0.5, resume: out })).rejects.toThrow('the options have changed')
    await autofit(table, { ...options, resume: out })
    expect([fits, readRun(out).config.options['modelRows'], existsSync(join(out, 'fit.json'))]).toEqual([3, table.rows, false])
  })

  it.each([
    [{ estimator: 'svm', minutes: 1 }, "minutes needs a search, but estimator fits one model — expected estimators: ['svm']"],
    [{ estimator: 'forest' }, "unknown estimator 'forest'"],
    [{ estimator: 'k-means', split: 'last:10%' }, 'k-means predicts no target'],
    [{ resume: 'no-such-folder' }, 'no-such-folder'],
  ])('is not written for %j', async (options, message) => {
    const out = folder()
    await expect(autofit(table, { ...options, out })).rejects.toThrow(message)
    expect(existsSync(out)).toBe(false)
  })
})
