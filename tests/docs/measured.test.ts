/** Checks docs/measured.md against the raw results, without the generator. docs.test.ts checks that the page is up to date. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { BenchReport } from '../../dist/experiments/bench/bench.js'
import { root } from './pages.ts'

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const page = read('docs/measured.md')

/** The results of `claims` are on the pages of the systems. `suite` has its own page, which covers the other three. */
const elsewhere = ['claims', 'suite', 'plan', 'quality', 'rl-seeds']
const benchmarks = readdirSync(join(root, 'benchmarks')).filter((name) => !elsewhere.includes(name))
/** Only a machine with a GPU can record the results of `gpu`. */
const measured = benchmarks.filter((name) => name !== 'gpu' || existsSync(join(root, 'benchmarks/gpu/results')))

describe('the page of benchmarks', () => {
  it('starts with whole jobs, and has at most 5,000 words', () => {
    expect(/^## .*/m.exec(page)?.[0]).toContain('Whole jobs')
    expect(page.split(/\s+/).length).toBeLessThanOrEqual(5000)
  })

  it('shows both medians, the ratio and the spread in per cent', () => {
    const { rows } = JSON.parse(read('benchmarks/models/results/epyc-avx2-2-cores.json')) as BenchReport
    const { ours, peer, ratio, spread } = rows.find((row) => row.case.startsWith('lenet-5, 1 thr'))!
    const times = `${ours.toPrecision(3)} / ${peer?.toPrecision(3)}`
    expect(page).toContain(`| lenet-5 | ${times} | ${ratio?.toFixed(2)} ± ${Math.round(100 * spread)} % |`)
  })

  it('has no measured figures outside its generated blocks', () => {
    const prose = page.replaceAll(/<!-- results:[\s\S]*?<!-- end -->/g, '').replaceAll(/`.*?`/g, '')
    expect(prose.match(/.*(\d\.\d|\d (%|times|ms|µs)).*/gm)).toBeNull()
  })

  it('has every ratio that the README repeats', () => {
    const [speed = ''] = /^## Speed\n[^#]*(#\w[^#]*)*/m.exec(read('README.md')) ?? []
    const figures = speed.match(/\d+\.\d+/g) ?? []
    expect(figures.length).toBeGreaterThan(5)
    expect(figures.filter((figure) => !new RegExp(`[ (]${figure.replace('.', '\\.')}\\D`).test(page))).toEqual([])
  })

  it.each(measured)('names the machine of every result file of %s', (name) => {
    const files = readdirSync(join(root, 'benchmarks', name, 'results')).filter((file) => file.endsWith('-cores.json'))
    expect(files).not.toEqual([])
    for (const file of files) {
      const path = `benchmarks/${name}/results/${file}`
      const { machine } = JSON.parse(read(path)) as BenchReport
      const link = new RegExp(`\\[([^[]*cores)\\]\\((\\.\\./${path}|results/${file})\\)`).exec(
        page + read(`benchmarks/${name}/README.md`),
      )?.[1]
      expect(link, path).toMatch(new RegExp(`^${machine.cpu.split(/\W/)[0]} .*, ${machine.cores} cores$`))
    }
  })

  it.each(benchmarks)('leads to the README of %s, which names no goals', (name) => {
    expect(page).toContain(`(../benchmarks/${name}/README.md`)
    expect(read(`benchmarks/${name}/README.md`)).not.toMatch(/\bgoals?\b/i)
  })
})
