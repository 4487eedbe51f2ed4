/** The report of a fit in a real browser: it loads nothing, fits on a phone, follows the theme, and shows names as text. */
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { data, GaussianNB, holdOut, Pipeline } from '../../dist/index.js'
import type { LeaderboardRow } from '../../src/estimators/charts/leaderboard.ts'
import { scoreRows } from '../../src/estimators/trust/score-splits.ts'
import { predictSample } from '../../dist/estimators/trust/predicted-sample.js'
import { type FitReport, reportPage } from '../../src/estimators/trust/report/page.ts'
import { launchBrowser, skipsBrowser } from '../browser.ts'
import { tutti } from './run-command.ts'

const markup = '<img src=x onerror=alert(1)>'

describe.skipIf(skipsBrowser)('the report of a fit in a browser', () => {
  let browser: Browser
  let folder = ''

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'tutti-fit-report-'))
    browser = await launchBrowser()
  })

  afterAll(async () => {
    await browser?.close()
    rmSync(folder, { recursive: true, force: true })
  })

  /** Checks a page on a desktop and on a phone. @returns the titles of its charts, and its text */
  async function inspect(path: string): Promise<{ charts: string[]; text: string }> {
    const address = pathToFileURL(path).href
    const page = await browser.newPage()
    const problems: string[] = []
    page.on('console', (message) => problems.push(message.text()))
    page.on('request', (request) => request.url() === address || problems.push(request.url()))
    await page.goto(address)
    for (const [width, colorScheme, ink] of [
      [1200, 'light', 'rgb(22, 25, 31)'],
      [375, 'dark', 'rgb(232, 235, 240)'],
    ] as const) {
      await page.setViewportSize({ width, height: 800 })
      await page.emulateMedia({ colorScheme })
      const found = await page.evaluate(() => ({
        width: document.documentElement.scrollWidth,
        ink: [...new Set(Array.from(document.querySelectorAll('svg > text:first-of-type'), (text) => getComputedStyle(text).fill))],
        smallest: Math.min(...Array.from(document.querySelectorAll('svg text'), (text) => text.getBoundingClientRect().height)),
      }))
      expect([found.width, found.ink]).toEqual([width, [ink]])
      expect(found.smallest).toBeGreaterThan(8)
    }
    expect(await page.locator('img, script').count()).toBe(0)
    expect(await page.content()).not.toMatch(/NaN|undefined|Infinity/)
    const charts = await page.locator('svg > title').allTextContents()
    expect(await page.locator('figcaption').count()).toBe(charts.length)
    const text = await page.locator('body').innerText()
    expect(problems).toEqual([])
    await page.close()
    return { charts, text }
  }

  async function fitted(estimator: string, rows: number, target: (row: number) => string | number): Promise<string> {
    const [file, out] = [join(folder, 'table.csv'), join(folder, `${estimator}-${rows}`)]
    const lines = Array.from({ length: rows }, (_, row) => [(row % 60) + 2 * Math.sin(row), Math.cos(row), target(row)].join())
    writeFileSync(file, [`${markup},b,${markup}!`, ...lines].join('\n'))
    expect((await tutti('fit', '--estimator', estimator, '--data', file, '--out', out)).exitCode).toBe(0)
    return join(out, 'report.html')
  }

  const ofTime = 'Time of each stage'
  const ofClasses = ['True (rows)', 'ROC curve', 'Precision, recall', 'Calibration'].map(
    (title) => expect.stringContaining(title) as string,
  )

  it('shows the charts of two classes, with and without probabilities', async () => {
    const target = (row: number): string => (row % 60 < 20 ? markup : 'other')
    const { charts, text } = await inspect(await fitted('gaussian-nb', 300, target))
    expect(charts).toEqual(['Feature importances', ...ofClasses, ofTime])
    expect(text).toContain(`Predicting ${markup}! in table.csv`)
    expect(text).toContain('baseline 66.7 %')
    expect((await inspect(await fitted('linear-svm', 300, target))).charts).toEqual([
      'Feature importances',
      ...ofClasses.slice(0, 3),
      ofTime,
    ])
  })

  it('stays small and readable with many classes and rows', async () => {
    const path = await fitted('gaussian-nb', 60_000, (row) => `class ${row % 60}`)
    expect((await inspect(path)).text).toContain('Only the 26 of 60 classes with the most errors are shown.')
    expect(statSync(path).size).toBeLessThan(300_000)
  })

  it('shows the charts of values', async () => {
    const path = await fitted('ridge', 20_000, (row) => 1000 * (row % 60) + row / 7)
    expect((await inspect(path)).charts).toEqual(['Feature importances', 'Predicted against true values', 'Residuals', ofTime])
    expect(statSync(path).size).toBeLessThan(300_000)
  })

  it('shows a leaderboard and the history of a search', async () => {
    const parts = holdOut(data.fromRecords(Array.from({ length: 100 }, (_, row) => ({ x: row % 7, y: row % 2 ? 'a' : 'b' }))))
    const model = await new Pipeline(['auto', new GaussianNB()]).fit(parts.train)
    const common = { std: 0.01, scores: { accuracy: 0.8 }, fitSeconds: 0.5, predictSeconds: 0.002 }
    const leaderboard: LeaderboardRow[] = [
      { ...common, name: 'baseline', options: {}, score: 0.69, kind: 'baseline', isChosen: false },
      { ...common, name: 'failed', options: {}, score: Number.NaN, kind: 'default', isChosen: false },
      ...Array.from({ length: 50 }, (_, at): LeaderboardRow => {
        return {
          ...common,
          name: `${markup} ${at}`,
          options: { markup, rate: 1 / 3 },
          score: 0.3 + at / 500,
          kind: 'tuned',
          isChosen: at === 1,
        }
      }),
    ]
    const history = [0.4, 0.32, 0.3].map((score, seconds) => ({ seconds, score }))
    const search = { leaderboard, metric: { name: 'logLoss', better: 'lower' }, history } as const
    const own = model as unknown as NonNullable<FitReport['model']>
    const { scores } = await scoreRows(own, parts.test!, parts.train)
    const sample = await predictSample(model, parts.test!)
    const path = join(folder, 'search.html')
    writeFileSync(path, reportPage({ name: markup, model: own, parts, seconds: 1, scores, sample, warnings: [], importances: [], search }))
    const { charts, text } = await inspect(path)
    expect(charts).toEqual([...ofClasses, 'Scores in cross-validation', 'Best score so far'])
    expect(text).toContain('The table lists 31 of 52 models.')
    expect(text).toContain(`markup=${markup}, rate=0.333`)
  })
})
