/** The end of `npm start`. Its readers are new to tutti, so it explains its terms, and fits into 15 lines of 80 columns. */
import { counted } from '../../../base/text/format.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import { type Finding, findingsOf } from '../../../experiments/compare/answers/findings.ts'
import { survives, trialsOf } from '../../../experiments/compare/answers/survival.ts'
import { type Case, groupCases, isClassical, losesOnPurpose } from '../../../experiments/compare/verdict/case.ts'
import { judge } from '../../../experiments/compare/verdict/judge.ts'
import { terminalWidth, wrapText } from '../../terminal/table.ts'
import { shortPath } from './short-path.ts'

export function formatPreset(rows: readonly RunRow[], reportPath: string): string {
  const cases = groupCases(rows)
  const width = Math.min(80, terminalWidth())
  const introduction =
    `tutti compared ways to train in ${counted(rows.length, 'run')}. Workers exchange all updates (bsp), ` +
    'only the largest ones (topk), or their models every few steps (local).'
  const findings = findingsOf(cases.map(judge)).flatMap((finding) => [
    wrapText(headingOf(finding), width),
    wrapText(finding.text, width - 2).replaceAll(/^/gm, '  '),
  ])
  const notes = [lossText(cases), cautionText(cases)].flatMap((text) => (text === undefined ? [] : wrapText(text, width)))
  return ['', wrapText(introduction, width), ...findings, ...notes, `Charts and all numbers: ${shortPath(reportPath)}`].join('\n')
}

function headingOf({ of, quantity }: Finding): string {
  const run = of.cells[0]!.runs[0]!
  if (isClassical(run)) return `Clustering (${of.workload}), ${quantity}, from given centres:`
  if (run.paradigm === 'virtual') return `The same on ${run.workers} simulated hosts with slow links, ${quantity.replace('train ', '')}:`
  return `Neural network (${of.workload}), ${quantity}:`
}

function lossText(cases: readonly Case[]): string | undefined {
  const trials = trialsOf(cases).filter(({ fate }) => fate !== 'fault not reached')
  if (trials.length === 0) return undefined
  return `A worker was killed on purpose, and its run ${trials.every(survives) ? 'recovered and finished' : 'stopped'}.`
}

/** The most important warning. The report has all of them. */
function cautionText(cases: readonly Case[]): string | undefined {
  const cells = cases.flatMap((of) => of.cells)
  const failed = cells.flatMap(({ runs }) => runs).filter((run) => run.status !== 'done' && !losesOnPurpose(run))
  if (failed.length > 0) return `Warning: ${counted(failed.length, 'run')} did not finish. The report says why.`
  return cells.some(({ done }) => done.length === 1) ? 'Single runs can mislead. For firmer results: npm start -- --repeat 3' : undefined
}
