import { describe, expect, it } from 'vitest'
import { syntheticRecord } from '../../../tests/compare/synthetic-record.ts'
import { summarizeRun } from '../../engine/records/summary.ts'
import { figureSvg } from './figure-svg.ts'
import { latexText, references, tableLatex } from './latex.ts'
import { entry, type Figure, tableOf } from './section.ts'
import { tableCsv, tableMarkdown } from './text-formats.ts'
import { answerSection } from './section-html.ts'

const record = syntheticRecord({ paradigm: 'parallel' })
const runs = [{ ...summarizeRun(record), commit: 'abc12345' }]
const source = { version: '1.2.3', machines: [record.config.machine] }
const hostile = '=cmd|<b>_a_ & 50% \\input{x}'
const about = { name: 'times', title: 'Times', caption: 'A caption.', runs }

const table = tableOf(
  about,
  [0.25, Number.POSITIVE_INFINITY, undefined],
  [
    { title: 'System', read: () => hostile },
    { title: 'Time', unit: 's', basis: 'simulated', read: (seconds) => entry(seconds, (value) => `${1000 * value} ms`) },
    { title: 'Empty', read: () => undefined },
  ],
)

describe('a table', () => {
  it('has plain numbers in CSV, with their unit and basis in the header, and no formula', () => {
    expect(tableCsv(table, 'here').split('\n')).toEqual([
      'System,"Time (s, simulated)",Conditions',
      ...['0.25', 'Inf', ''].map((time) => `'${hostile},${time},here`),
      '',
    ])
  })

  it('keeps the names of users as text in Markdown, LaTeX and HTML', () => {
    expect(tableMarkdown(table, '').split('\n')[2]).toBe('| =cmd\\|\\<b\\>\\_a\\_ \\& 50% \\\\input{x} | 250 ms |')
    expect(tableLatex(table, '')).toContain('=cmd$|$$<$b$>$\\_a\\_ \\& 50\\% \\textbackslash{}input\\{x\\} & 250 ms \\\\')
    expect(answerSection({ ...about, sentences: [hostile], tables: [table], figures: [] }).body.toString()).not.toContain('<b>')
  })

  it('replaces the characters that pdfLaTeX lacks', () => {
    expect(latexText('Müller 2 × 5 µs 表')).toBe('Müller 2 $\\times$ 5 $\\mu$s {[U+8868]}')
  })
})

describe('a figure', () => {
  const points = [1, 10, 100, 0, Number.POSITIVE_INFINITY].map((value) => [value, value] as const)
  const lines = (['measured', 'simulated'] as const).map((basis) => ({ name: hostile, basis, points }))
  const figure: Figure = { ...about, x: { label: 'x', isLog: true }, y: { label: 'y', isLog: true }, lines }
  const svg = figureSvg(figure, source)

  it('tells its lines apart without colour, and draws simulated points hollow', () => {
    const drawn = Array.from(svg.matchAll(/<polyline points="([^"]*)"[^>]*stroke-dasharray="([^"]*)"/g))
    expect(new Set(drawn.map(([, , dashes]) => dashes)).size).toBe(2)
    // Each line has three points on the logarithmic axes, and one more in the legend.
    expect(svg.match(/fill="#fff" stroke=/g)).toHaveLength(4)
    const xs = drawn[0]![1]!.split(' ').map((point) => Number.parseFloat(point))
    expect(xs[1]! - xs[0]!).toBeCloseTo(xs[2]! - xs[1]!, 0)
  })

  it('names the version and the commit, and escapes its labels', () => {
    expect(svg).toMatch(/tutti 1\.2\.3 \(abc12345\)/)
    expect(svg).not.toMatch(/<b>|NaN|Infinity/)
  })
})

it('cites tutti and the paper of each system', () => {
  const keys = Array.from(references([...runs, { ...runs[0]!, system: 'my-own' }], source).matchAll(/@misc\{([\w-]+),/g), ([, key]) => key)
  expect(keys).toEqual(['tutti', 'bsp'])
})
