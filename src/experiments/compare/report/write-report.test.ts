import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { beforeAll, describe, expect, it } from 'vitest'
import { tempFolder } from '../../../../tests/temp-folder.ts'
import { defaultComparison, presetRuns } from '../../../../tests/compare/synthetic-comparison.ts'
import { syntheticRecord } from '../../../../tests/compare/synthetic-record.ts'
import type { ResultsDocument } from './results.ts'
import { buildReport, writeReport } from './write-report.ts'

const folder = tempFolder('report')
beforeAll(async () => {
  await writeFile(join(folder, 'client.js'), 'document.title += "!"')
})
const script = () => pathToFileURL(join(folder, 'client.js'))

describe('writeReport', () => {
  it('writes report.html and results.json with the same numbers', async () => {
    const records = defaultComparison()
    const written = await writeReport(records, { out: join(folder, 'a', 'b'), clientScript: script() })
    const page = await readFile(written.reportPath, 'utf8')
    const results = JSON.parse(await readFile(written.resultsPath, 'utf8')) as ResultsDocument
    expect(page).toContain('document.title += "!"')
    expect(page).not.toMatch(/(src|href)="(https?:)?\/\//)
    expect(results).toMatchObject({ form: 'tutti-results', version: 1, tutti: '0.1.0' })
    expect(results.rows.map((row) => row.id)).toEqual(records.map((record) => record.config.id))
    expect(results.cases.map((entry) => [entry.workload, entry.rows, entry.verdicts.length])).toEqual([
      ['lenet-5/mnist', 60_000, 6],
      ['kmeans/mnist', 60_000, 6],
      ['ols/linear', 10_000, 6],
      ['ols/linear', 1_000_000, 6],
    ])
    expect(results.cases[0]?.representatives).toEqual({ solo: 'solo', parallel: 'bsp · threads × 2', distributed: 'bsp · mpi × 2' })
    expect(results.cases[0]?.missing.hybrid).toContain('the machine has 2')
    expect(results.cases[0]?.cells[1]).toMatchObject({ label: 'bsp · threads × 2', finished: 1, trainSeconds: { runs: 1 } })
    expect(results.overall).toHaveLength(6)
  })

  it('gives the same text for the same records', () => {
    const [a, b] = [buildReport(defaultComparison(), 'x'), buildReport(defaultComparison(), 'x')]
    expect(a.html).toBe(b.html)
    expect(a.results).toEqual(b.results)
  })

  it('starts with the result, and names times to a target apart from those of whole runs', () => {
    const { html } = buildReport(presetRuns(), '')
    expect(html).toMatch(/<\/h1>\s*<\/header>\s*<main>\s*<section id="result"/)
    const target = /id="target".*?<\/section>/s.exec(html)![0]
    expect(new Set(target.match(/(Train|Total) time[^<]*/g))).toEqual(new Set(['Train time to target', 'Total time to target']))
  })

  it('gives a system the same colour in every figure and chart', () => {
    const { html, results } = buildReport(presetRuns(), '')
    const labels = results.cases.flatMap(({ cells }) => cells.map(({ label }) => label))
    const inCharts = (label: string) => new RegExp(`--cell-${labels.indexOf(label)}:(#\\w+)`).exec(html)![1]
    const legends = Array.from(html.matchAll(/stroke="(#\w+)" stroke-width="1.3"\/><text[^>]*>([^<]+)/g), ([, colour, name]) => [
      name,
      colour,
    ])
    const bsp = inCharts('bsp · threads × 2')
    const others = { solo: inCharts('solo'), local: inCharts('local · threads × 2'), 'topk (simulated)': inCharts('topk · virtual × 8') }
    expect(Object.fromEntries(legends)).toMatchObject({ ...others, 'bsp · threads × 2': bsp, 'bsp (simulated)': bsp })
    expect(new Set([bsp, ...Object.values(others)]).size).toBe(4)
  })

  it('counts steps instead of epochs for reinforcement learning', () => {
    const record = syntheticRecord({ system: 'rl-a3c', workload: 'rl/cart-pole', metric: { name: 'return', better: 'higher' } })
    const { html } = buildReport([{ ...record, config: { ...record.config, rows: 0 } }], 'x')
    expect(html).toContain('against steps')
    expect(html).toContain('"progress":"step"')
    expect(html).not.toMatch(/\b0 rows|against epochs/)
  })

  it('escapes all text from records', () => {
    const evil = '</script><script>alert("x")</script><img src=x onerror=alert(1)>$&'
    const record = syntheticRecord({
      id: evil,
      system: evil,
      workload: evil,
      metric: { name: evil, better: 'higher' },
      options: { network: evil },
      systemOptions: { [evil]: evil },
      versions: { [evil]: evil },
    })
    const other = syntheticRecord({
      paradigm: 'parallel',
      system: evil,
      workload: evil,
      status: 'failed',
      error: { code: 'PEER_LOST', message: evil, details: {} },
      checkpoint: evil,
    })
    const { html } = buildReport([record, other], 'void 0', { title: evil, command: evil, skipped: [{ paradigm: 'hybrid', reason: evil }] })
    expect(html.match(/<script/g)).toHaveLength(2)
    expect(html.match(/<\/script/g)).toHaveLength(2)
    expect(html).not.toContain('<img')
    const data = /<script type="application\/json" id="view">(.*?)<\/script>/s.exec(html)?.[1] ?? ''
    expect(JSON.parse(data)).toMatchObject({ cases: [{ title: evil }] })
  })

  it('allows only its own script', async () => {
    const { createHash } = await import('node:crypto')
    const { html } = buildReport([syntheticRecord()], 'const text = "</script>"')
    const inline = /<script>(.*?)<\/script>/s.exec(html)?.[1] ?? ''
    expect(inline).toBe('const text = "<\\/script>"')
    expect(html).toContain(`script-src 'sha256-${createHash('sha256').update(inline).digest('base64')}'`)
  })

  it('shows paths relative to the report', () => {
    const { html, results } = buildReport(defaultComparison(), 'x', { folder: 'runs' })
    expect(html).toContain('it can be resumed from lost-parallel/checkpoint')
    expect(results.rows.find((row) => row.id === 'lost-parallel')?.checkpoint).toBe('lost-parallel/checkpoint')
  })

  it('marks simulated times and injected faults, and omits empty columns', () => {
    const text = buildReport([...defaultComparison(), syntheticRecord({ paradigm: 'virtual' })], 'x').html
    expect(text).toContain('<small>simulated</small>')
    expect(text).toContain('rank 1 was lost on purpose at step 562')
    expect(text).toContain('One run each.')
    expect(text).toContain('>parallel</span></th>')
    expect(text).not.toContain('>hybrid</span></th>')
  })

  it('lists the skipped cases if nothing ran', () => {
    const skipped = [{ paradigm: 'hybrid', workload: 'a/b', reason: 'needs 4 cores' }] as const
    expect(() => buildReport([], 'x', { skipped })).toThrow('compare: every case was left out — a/b hybrid: needs 4 cores')
  })

  it('gives one-line errors for missing records, a bad folder and a missing script', async () => {
    await expect(writeReport([], { out: folder, clientScript: script() })).rejects.toThrow(/report: no records/)
    await expect(writeReport([syntheticRecord()], { out: join(folder, 'client.js'), clientScript: script() })).rejects.toThrow(
      /expected a writable folder, got a file/,
    )
    await expect(writeReport([syntheticRecord()], { out: folder, clientScript: pathToFileURL(join(folder, 'none.js')) })).rejects.toThrow(
      /npm run build/,
    )
  })
})
