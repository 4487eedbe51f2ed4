/** Turns the stored parts of a suite into sentences, tables and figures. It runs nothing. */
import { groupBy } from '../../base/group-by.ts'
import { capital, counted, formatShare, joinWords } from '../../base/text/format.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import { runsOf } from '../compare/answers/standing.ts'
import { groupCases, losesOnPurpose } from '../compare/verdict/case.ts'
import { colouredByName } from '../publish/colours.ts'
import { type Figure, type Publication, type Section, tableOf } from '../publish/section.ts'
import { type Experiment, isInGroup, MissingRuns, Results } from './experiments/experiment.ts'
import { experiments } from './experiments/index.ts'
import { simulator, simulatorError, tolerance } from './experiments/simulator.ts'
import type { Missing, PartFile } from './part-file.ts'
import { partsOf } from './parts.ts'
import { type Preset, suiteVersion } from './presets.ts'
import { surveysSection } from './survey-views.ts'
import { systemsSection } from './system-tables.ts'

/** The outcome of an experiment. */
export interface Answer extends Pick<Experiment, 'id' | 'statement' | 'surveys' | 'method' | 'basis'> {
  readonly outcome: 'confirmed' | 'refuted' | 'unclear'
  /** The numbers, or the reason why there are none. */
  readonly sentence: string
}

export interface SuiteReport extends Publication {
  readonly preset: Preset
  readonly answers: readonly Answer[]
  /** Whether simulated times agree with real ones. */
  readonly simulator: Answer
  readonly missing: readonly Missing[]
  /** The parts of the preset that have no results. */
  readonly missingParts: readonly string[]
  readonly results: Results
}

export function buildSuiteReport(parts: readonly PartFile[]): SuiteReport {
  const [{ preset }] = parts as [PartFile]
  const [rows, missing] = [parts.flatMap((part) => part.rows), parts.flatMap((part) => part.missing)]
  const cases = groupCases(rows)
  const measuredError = preset === 'smoke' ? undefined : simulatorError(cases)
  const results = new Results(cases, missing, measuredError ?? tolerance.median)
  const errorText =
    measuredError === undefined
      ? 'The error of the simulator was not measured here.'
      : `The simulator misses real steps by a median of ${formatShare(measuredError)}; nothing above four hosts was checked.`
  const judged = [...experiments, simulator].map((experiment) => ({ experiment, answer: answerOf(experiment, results, preset) }))
  const missingParts = partsOf(preset).flatMap(({ name }) => (parts.some(({ part }) => part === name) ? [] : [name]))
  const sections = [
    ...judged.map(({ experiment, answer }) => ({ ...sectionOf(answer), ...experiment.views(results) })),
    systemsSection(results),
    surveysSection(results),
    ...missingSection(missing, missingParts),
  ]
  const machines = groupBy(
    parts.flatMap((part) => part.machines),
    (machine) => JSON.stringify(machine),
  ).map(([first]) => first)
  const version = [...new Set(parts.map(({ tutti }) => tutti))].join(', ')
  const machinesOf = (runs: readonly RunRow[]) =>
    parts.flatMap((part) => (runs.some((run) => part.rows.includes(run)) ? part.machines : []))
  return {
    title: `The common benchmark, preset ${preset}`,
    source: { suite: `Suite ${suiteVersion} (${preset})`, version, machines, machinesOf },
    sections: colouredByName(sections.map((section) => cleaned(section, errorText))),
    answers: judged.slice(0, -1).map(({ answer }) => answer),
    simulator: judged.at(-1)!.answer,
    ...{ preset, rows, missing, missingParts, results },
  }
}

function answerOf({ id, statement, surveys, method, basis, flaw, judge }: Experiment, results: Results, preset: Preset): Answer {
  const unclear = (sentence: string): Answer => ({ id, statement, surveys, method, basis, outcome: 'unclear', sentence })
  const absent = results.missing.filter(({ group }) => isInGroup(group, id))
  if (preset === 'smoke') return unclear('The preset smoke is too small for a verdict.')
  if (absent.some(({ isPostponed }) => isPostponed)) return unclear('Some of its runs have not run yet.')
  const failed = runsOf(results.standings(id)).find((run) => run.status !== 'done' && !losesOnPurpose(run))
  if (failed) return unclear(`A run of ${failed.system} failed with ${failed.error?.code}.`)
  try {
    const { truths, sentence } = judge(results)
    if (flaw !== undefined) return unclear(`${sentence} (${basis}). ${flaw}`)
    const outcome = truths.includes(false) ? 'refuted' : truths.includes(undefined) ? 'unclear' : 'confirmed'
    return { ...unclear(`${sentence} (${basis}).`), outcome }
  } catch (error) {
    if (!(error instanceof MissingRuns)) throw error
    return unclear(absent[0] ? `Some of its runs are missing: ${absent[0].reason}.` : 'Its runs are missing.')
  }
}

function sectionOf({ id, statement, surveys, method, outcome, sentence }: Answer): Pick<Section, 'name' | 'title' | 'sentences'> {
  const source = surveys.length === 0 ? '' : ` So ${surveys.length > 1 ? 'say the surveys' : 'says the survey'} of ${joinWords(surveys)}.`
  return { name: id, title: `${capital(id)}: ${outcome}`, sentences: [`“${statement}”${source}`, sentence, method] }
}

/** Drops empty tables and figures, and adds the error of the simulator to the captions of simulated figures. */
function cleaned({ tables, figures, ...section }: Section, errorText: string): Section {
  const withError = (figure: Figure): Figure =>
    figure.lines.some(({ basis }) => basis === 'simulated') ? { ...figure, caption: `${figure.caption} ${errorText}` } : figure
  const hasPoints = ({ lines }: Figure): boolean => lines.some(({ points }) => points.some(([x, y]) => Number.isFinite(x + y)))
  return { ...section, tables: tables.filter(({ rows }) => rows.length > 0), figures: figures.filter(hasPoints).map(withError) }
}

function missingSection(missing: readonly Missing[], parts: readonly string[]): Section[] {
  if (missing.length + parts.length === 0) return []
  const about = { name: 'missing', title: 'Missing runs', caption: 'These runs have no result.', runs: [] }
  const listed = (some: readonly Missing[], pick: (each: Missing) => string): string => {
    const names = [...new Set(some.map(pick))]
    return names.length > 12 ? `${names.slice(0, 12).join(', ')} and ${names.length - 12} more` : names.join(', ')
  }
  const groups = groupBy(missing, ({ reason, group }) => `${group?.split(':')[0]} ${reason}`)
  const table = tableOf(about, groups, [
    { title: 'Runs', read: (alike) => `${alike[0].group?.split(':')[0]}: ${counted(alike.length, 'run')}` },
    { title: 'Systems', read: (alike) => listed(alike, ({ system }) => system) },
    { title: 'Workloads', read: (alike) => listed(alike, ({ workload }) => workload) },
    { title: 'Reason', read: ([{ reason }]) => reason },
  ])
  const sentences = parts.length === 0 ? [] : [`These parts have not run yet: ${parts.join(', ')}.`]
  return [{ name: 'missing', title: 'Missing results', sentences, tables: [table], figures: [] }]
}
