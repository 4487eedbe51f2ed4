/** Turns the stored parts of a suite into sentences, tables and figures. It runs nothing. */
import { groupBy } from '../../base/group-by.ts'
import { capital, counted, formatShare, joinWords } from '../../base/text/format.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import { groupCases, losesOnPurpose } from '../compare/verdict/case.ts'
import { colouredByName } from '../publish/colours.ts'
import { type Figure, type Publication, type Section, type Source, tableOf } from '../publish/section.ts'
import { type Experiment, isInGroup, MissingRuns, Results } from './experiments/experiment.ts'
import { experiments } from './experiments/index.ts'
import { simulator, simulatorError, tolerance } from './experiments/simulator.ts'
import { homeSection } from './home/home-table.ts'
import type { Missing, PartFile } from './part-file.ts'
import { partsOf } from './parts.ts'
import type { Preset } from './presets.ts'
import { surveysSection } from './survey-views.ts'
import { systemsSection } from './system-tables.ts'
import { byVersion, joinedSections, versionNoteOf } from './versions.ts'

/** The outcome of an experiment. */
export interface Answer extends Pick<Experiment, 'id' | 'statement' | 'surveys' | 'method' | 'basis'> {
  readonly outcome: 'confirmed' | 'refuted' | 'unclear'
  /** The numbers, or the reason why there are none. */
  readonly sentence: string
  /** The version of the suite whose runs it judges. */
  readonly version: number
}

export interface SuiteReport extends Publication {
  readonly preset: Preset
  readonly answers: readonly Answer[]
  /** Whether simulated times agree with real ones. */
  readonly simulator: Answer
  readonly missing: readonly Missing[]
  /** The parts of the preset that have no results. */
  readonly missingParts: readonly string[]
  readonly parts: readonly PartFile[]
  /** Names the parts of earlier versions, if there are any. */
  readonly versionNote: string | undefined
  /** The versions of the suite that some runs belong to. */
  readonly versionsOf: (runs: readonly RunRow[]) => number[]
}

export function buildSuiteReport(parts: readonly PartFile[]): SuiteReport {
  const [{ preset }] = parts as [PartFile]
  const versions = byVersion(parts).map(resultsOf)
  const sectionFrom = (ordered: readonly Results[], build: (results: Results) => Section) =>
    joinedSections(ordered.map((results) => ({ ...cleaned(build(results), results, preset), version: results.version })))
  const judged = [...experiments, simulator].map((experiment) => {
    const ordered = versions.toSorted((a, b) => progressOf(experiment, b) - progressOf(experiment, a))
    const found = answerOf(experiment, ordered[0]!, preset)
    const answer = versions.length > 1 ? { ...found, sentence: `${found.sentence} This is a result of suite ${found.version}.` } : found
    return { answer, sections: sectionFrom(ordered, (results) => ({ ...sectionOf(answer), ...experiment.views(results) })) }
  })
  // The missing runs of an earlier version no longer matter once its part has started anew.
  const newest = parts.filter((one) => !parts.some(({ part, version }) => part === one.part && version > one.version))
  const missing = newest.flatMap((part) => part.missing)
  const missingParts = partsOf(preset).flatMap(({ name }) => (parts.some(({ part }) => part === name) ? [] : [name]))
  const sections = [
    ...judged.flatMap((each) => each.sections),
    ...homeSection(versions[0]!),
    ...[systemsSection, surveysSection].flatMap((build) => sectionFrom(versions, build)),
    ...missingSection(missing, missingParts),
  ]
  return {
    title: `The common benchmark, preset ${preset}`,
    sections: colouredByName(sections),
    answers: judged.slice(0, -1).map(({ answer }) => answer),
    simulator: judged.at(-1)!.answer,
    rows: parts.flatMap((part) => part.rows),
    versionNote: versionNoteOf(parts),
    ...originsOf(parts, preset),
    ...{ preset, parts, missing, missingParts },
  }
}

function resultsOf(parts: readonly PartFile[]): Results {
  const [rows, missing] = [parts.flatMap((part) => part.rows), parts.flatMap((part) => part.missing)]
  return new Results(groupCases(rows), missing, tolerance.order, parts[0]!.version, parts[0]!.differences)
}

/** Finds the part of each run. A table may show a copy of a run with other times, which keeps its id. */
function originsOf(parts: readonly PartFile[], preset: Preset): Pick<SuiteReport, 'source' | 'versionsOf'> {
  const partsByRun = new Map(parts.flatMap((part) => part.rows.map((run) => [run, part] as const)))
  const partOf = (run: RunRow) => partsByRun.get(run) ?? parts.find(({ rows }) => rows.some(({ id }) => id === run.id))
  const partsWith = (runs: readonly RunRow[]): PartFile[] => {
    const found = new Set(runs.map(partOf))
    return parts.filter((part) => found.has(part))
  }
  const versionsIn = (some: readonly PartFile[]): number[] => byVersion(some).map(([{ version }]) => version)
  const suiteText = (some: readonly PartFile[]): string => `Suite ${joinWords(versionsIn(some).toReversed().map(String))} (${preset})`
  const machines = parts.flatMap((part) => part.machines)
  const source: Source = {
    suite: suiteText(parts),
    version: [...new Set(parts.map(({ tutti }) => tutti))].join(', '),
    machines: groupBy(machines, (machine) => JSON.stringify(machine)).map(([first]) => first),
    machinesOf: (runs) => partsWith(runs).flatMap((part) => part.machines),
    versionOf: (runs) => [...new Set(partsWith(runs).map(({ tutti }) => tutti))].join(', '),
    ...(versionsIn(parts).length > 1 && { suiteOf: (runs) => suiteText(runs.length === 0 ? parts : partsWith(runs)) }),
  }
  return { source, versionsOf: (runs) => versionsIn(partsWith(runs)) }
}

const isUsedBy = ({ id, borrows }: Experiment, run: Missing | RunRow): boolean => isInGroup(run.group, id) || borrows?.(run) === true

function runsFor(experiment: Experiment, { cases }: Results): RunRow[] {
  return cases.flatMap(({ cells }) => cells.flatMap(({ runs }) => runs)).filter((run) => isUsedBy(experiment, run))
}

/** The newest version with the most progress decides. So a verdict stays until all its runs have been measured again. */
function progressOf(experiment: Experiment, results: Results): number {
  const absent = results.missing.filter((run) => isUsedBy(experiment, run))
  if (runsFor(experiment, results).length === 0) return absent.length === 0 ? 0 : 1
  return absent.some(({ isPostponed }) => isPostponed) ? 2 : 3
}

function answerOf(experiment: Experiment, results: Results, preset: Preset): Answer {
  const { version } = results
  const { id, statement, surveys, basis, judge } = experiment
  const { method = experiment.method, flaw } = results.differences.experiments?.[id] ?? {}
  const unclear = (sentence: string): Answer => ({ id, statement, surveys, method, basis, outcome: 'unclear', sentence, version })
  const absent = results.missing.filter((run) => isUsedBy(experiment, run))
  if (preset === 'smoke') return unclear('The preset smoke is too small for a verdict.')
  if (absent.some(({ isPostponed }) => isPostponed)) return unclear('Some of its runs have not run yet.')
  const failed = runsFor(experiment, results).find((run) => run.status !== 'done' && !losesOnPurpose(run))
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
function cleaned({ tables, figures, ...section }: Section, { cases }: Results, preset: Preset): Section {
  const measuredError = preset === 'smoke' ? undefined : simulatorError(cases)
  const errorText =
    measuredError === undefined
      ? 'The error of the simulator was not measured here.'
      : `The simulator misses real steps by a median of ${formatShare(measuredError)}; nothing above four hosts was checked.`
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
  return [{ name: 'missing', title: 'Missing results', sentences, tables: missing.length === 0 ? [] : [table], figures: [] }]
}
