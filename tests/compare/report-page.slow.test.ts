/** The report in a real browser: no console messages, no network requests, no horizontal scrolling, and every chart is drawn. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { compare } from '../../dist/index.js'
import { defaultComparison, manyRuns } from './synthetic-comparison.ts'
import { syntheticRecord } from './synthetic-record.ts'
import type { RunRecord } from '../../src/engine/records/record.ts'
import { writeReport } from '../../dist/experiments/compare/report/write-report.js'
import { launchBrowser, skipsBrowser } from '../browser.ts'
import { release, releaseExcept } from '../slow.ts'

/** Each case has three runs, and ten charts that take time to draw. */
const firstCases = (count: number): RunRecord[] => defaultComparison().slice(0, 3 * count)

describe.skipIf(skipsBrowser)('report.html in a browser', () => {
  let browser: Browser
  let folder = ''

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'tutti-page-'))
    const script = (await import(pathToFileURL(join(process.cwd(), 'scripts/build-report.mjs')).href)) as {
      buildReport(outfile: string): Promise<number>
    }
    expect(await script.buildReport(join(folder, 'client.js'))).toBeLessThan(400_000)
    browser = await launchBrowser()
  }, 60_000)

  afterAll(async () => {
    await browser?.close()
    if (folder) await rm(folder, { recursive: true, force: true })
  })

  /** Opens a report. `problems` collects errors while the page is open. */
  async function open(
    records: readonly RunRecord[],
    width: number,
    colorScheme: 'light' | 'dark' = 'light',
  ): Promise<{ page: Page; problems: string[] }> {
    const out = join(folder, `${width}-${colorScheme}-${records.length}`)
    const { reportPath } = await writeReport(records, { out, clientScript: pathToFileURL(join(folder, 'client.js')) })
    const address = pathToFileURL(reportPath).href
    const page = await browser.newPage({ viewport: { width, height: 900 }, colorScheme })
    const problems: string[] = []
    page.on('console', (message) => problems.push(`${message.type()}: ${message.text()}`))
    page.on('pageerror', (error) => problems.push(String(error)))
    page.on('request', (request) => {
      if (request.url() !== address) problems.push(`request: ${request.url()}`)
    })
    await page.goto(address)
    await page.waitForFunction(() => document.querySelectorAll('[data-chart]').length === document.querySelectorAll('[data-drawn]').length)
    return { page, problems }
  }

  it('shows the cost of a restart, and the workers over time', release, async () => {
    const faults = [{ rank: 1, kind: 'crash', afterOperations: 20 }] as const
    const spec = { workloads: ['mlp/waveform'], systems: ['bsp'], workers: [2], until: { steps: 40 }, faults, restarts: 1 }
    await expect(compare({ ...spec, workers: [1] })).rejects.toThrow('the faults fit no run')
    const { records, rows } = await compare(spec)
    expect(rows.map(({ loss }) => loss?.level)).toEqual([undefined, 3])
    expect(rows[1]!.loss!.recovery!.delaySeconds).toBe(records[1]!.summary.restarts![0]!.delaySeconds)
    const { page, problems } = await open(records, 1200)
    expect(await page.locator('#case-0').textContent()).toMatch(/continued to the end, 40 steps \([01] steps? repeated, [\d.]+ s\)/)
    expect(await page.locator('[data-chart="workers"] [aria-label="line"] path').count()).toBe(1)
    expect(problems).toEqual([])
    await page.close()
  })

  const kinds = ['metric-time', 'metric-epoch', 'throughput', 'efficiency', 'bytes', 'rounds', 'step', 'timeline', 'cpu', 'memory']

  it.each([
    [1200, 'light'],
    [400, 'light'],
    [400, 'dark'],
    [1200, 'dark'],
  ] as const)('draws every chart of every case at %i pixels, %s', releaseExcept(0), async (width, scheme) => {
    const { page, problems } = await open(defaultComparison({ repeats: 2, cores: 4 }), width, scheme)
    for (let i = 0; i < 4; i++) {
      await page.locator(`#tab-${i}`).click()
      for (const kind of kinds) {
        const svg = await page.locator(`#case-${i} [data-chart="${kind}"] .plot svg`).last().boundingBox()
        expect(svg?.width, `${kind} of case ${i}`).toBeGreaterThan(width < 500 ? 300 : 450)
      }
      const size = await page.evaluate(() => [document.documentElement.scrollWidth, document.documentElement.clientWidth])
      expect(size[0], `case ${i} scrolls sideways`).toBe(size[1])
    }
    expect(await page.locator('[data-chart="speedup"] svg').count()).toBe(1)
    const frames = await page.evaluate(() =>
      [...document.querySelectorAll<HTMLElement>('.frame')]
        .filter((frame) => frame.offsetParent !== null)
        .map((frame) => {
          const box = frame.querySelector('.scroll') as Element
          return {
            more: frame.dataset['more'],
            right: box.scrollWidth > box.clientWidth + 2,
            below: box.scrollHeight > box.clientHeight + 2,
          }
        }),
    )
    // A table that overflows to the right shows a hint. No table overflows at the bottom.
    for (const { more, right, below } of frames) expect([more, below]).toEqual([right ? 'right' : '', false])
    expect(frames.some(({ right }) => right)).toBe(width === 400)
    const first = await page.locator('.matrix tbody th').first().boundingBox()
    expect(first?.width).toBeGreaterThan(95)
    const background = await page.evaluate(() => getComputedStyle(document.body).backgroundColor)
    expect(background).toBe(scheme === 'dark' ? 'rgb(17, 20, 24)' : 'rgb(255, 255, 255)')
    expect(problems).toEqual([])
    await page.close()
  })

  it('the legend toggles runs, and a button toggles the theme', release, async () => {
    const { page, problems } = await open(firstCases(1), 1200)
    const lines = page.locator('#case-0 [data-chart="metric-time"] .m-runs path')
    const before = await lines.count()
    expect(before).toBe(3)
    const solo = page.locator('#case-0 .legend .cell').first()
    await solo.click()
    expect(await lines.count()).toBe(before - 1)
    expect(await solo.getAttribute('aria-pressed')).toBe('false')
    await page.getByText('hide all').first().click()
    expect(await lines.count()).toBe(0)
    expect(await page.locator('#case-0 [data-chart="metric-time"]').innerText()).toContain('All runs are hidden.')
    await page.getByText('show all').first().click()
    expect(await lines.count()).toBe(before)
    await page.locator('[data-theme-toggle]').click()
    await page.locator('[data-theme-toggle]').click()
    expect(await page.evaluate(() => getComputedStyle(document.body).backgroundColor)).toBe('rgb(17, 20, 24)')
    expect(problems).toEqual([])
    await page.close()
  })

  it('shows a tooltip under the pointer', release, async () => {
    const { page, problems } = await open(firstCases(1), 1200)
    const chart = page.locator('#case-0 [data-chart="timeline"] svg')
    await chart.scrollIntoViewIfNeeded()
    const bar = await page.locator('#case-0 [data-chart="timeline"] .m-events rect').first().boundingBox()
    await page.mouse.move((bar?.x ?? 0) + (bar?.width ?? 0) / 2, (bar?.y ?? 0) + (bar?.height ?? 0) / 2)
    await page.waitForFunction(() =>
      document.querySelector('#case-0 [data-chart="timeline"] [aria-label="tip"]')?.textContent?.includes('forwardBackward'),
    )
    expect(problems).toEqual([])
    await page.close()
  })

  it('does not overflow with very many runs', release, async () => {
    for (const width of [1200, 400]) {
      const { page, problems } = await open(manyRuns(), width)
      const size = await page.evaluate(() => [
        document.documentElement.scrollWidth,
        document.documentElement.clientWidth,
        document.documentElement.scrollHeight,
      ])
      expect(size[0]).toBe(size[1])
      expect(size[2]).toBeLessThan(15_000)
      expect(await page.locator('[data-chart="metric-time"] .m-runs path').count()).toBe(52)
      expect(problems).toEqual([])
      await page.close()
    }
  })

  it('shows everything when printed, in light colours', release, async () => {
    const { page } = await open(firstCases(2), 1200, 'dark')
    await page.emulateMedia({ media: 'print' })
    const state = await page.evaluate(() => [
      [...document.querySelectorAll<HTMLElement>('.panel')].filter((panel) => getComputedStyle(panel).display === 'none').length,
      getComputedStyle(document.querySelector('.tabs') as Element).display,
      getComputedStyle(document.body).backgroundColor,
    ])
    expect(state).toEqual([0, 'none', 'rgb(255, 255, 255)'])
    await page.close()
  })

  it('does not execute scripts in a record, and handles incomplete records', async () => {
    const evil = '</script><script>console.log("owned")</script><img src=x onerror=console.log(1)>'
    const bare = syntheticRecord({ system: evil, workload: evil })
    const failed = syntheticRecord({
      paradigm: 'distributed',
      workload: evil,
      status: 'failed',
      error: { code: 'RANK_FAILED', message: evil, details: {} },
    })
    const { page, problems } = await open(
      [
        { ...bare, metrics: [], trace: [], ranks: [] },
        { ...failed, metrics: [], trace: [], ranks: [] },
      ],
      400,
    )
    expect(problems).toEqual([])
    expect(await page.locator('img').count()).toBe(0)
    expect(await page.locator('h3.case').innerText()).toBe(evil)
    const size = await page.evaluate(() => [document.documentElement.scrollWidth, document.documentElement.clientWidth])
    expect(size[0]).toBe(size[1])
    await page.close()
  })
})
