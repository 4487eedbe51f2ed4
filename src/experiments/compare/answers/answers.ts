/** Answers the questions that the runs of a comparison can decide. */
import { formatBytes, formatFactor, formatSeconds } from '../../../base/text/format.ts'
import { entry, nameOf, type Section, tableOf } from '../../publish/section.ts'
import type { Case } from '../verdict/case.ts'
import { crossover } from './crossover.ts'
import { firstToTarget, scoreFigures } from './first-to-target.ts'
import { scaling } from './scaling.ts'
import { commonBasis, runsOf, type Standing, standingColumns, standingsOf } from './standing.ts'
import { survival } from './survival.ts'

export function answersOf(cases: readonly Case[]): Section[] {
  return [crossover, firstToTarget, survival, scaling].flatMap((answer) => answer(cases))
}

/** All configurations with their whole runs, for the formats that lack the charts of the report. */
export function overviewOf(cases: readonly Case[]): Section {
  const standings = cases.flatMap(({ target: _, ...of }) => standingsOf(of))
  const { label, basis, reached, time, low, high, total, score, bytes } = standingColumns(commonBasis(standings))
  const about = { name: 'configurations', title: 'All configurations', caption: 'Medians of whole runs.', runs: runsOf(standings) }
  const table = tableOf<Standing>(about, standings, [
    { title: 'Case', read: ({ of }) => of.title },
    ...[label, basis, { ...reached, title: 'Finished' }, time, low, high, total],
    { title: 'Speed-up', unit: '', basis: time.basis, read: ({ cell }) => entry(cell.speedup, formatFactor) },
    ...[score, bytes],
    { title: 'CPU time', unit: 's', read: ({ cell }) => entry(cell.cpuSeconds?.median, formatSeconds) },
    { title: 'Peak memory', unit: 'bytes', read: ({ cell }) => entry(cell.peakBytesPerHost?.median, formatBytes) },
  ])
  const figures = cases.flatMap((of) => scoreFigures(standingsOf(of), nameOf('scores', of.index, of.title), of.title))
  return { name: 'configurations', title: 'Configurations', sentences: [], tables: [table], figures }
}
