/** The work of `tutti evaluate --group`: the sites score a saved model. */
import { dirname } from 'node:path'
import { ConfigError, DataError } from '../../base/errors.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { counted, joinWords } from '../../base/text/format.ts'
import type { ColumnInfo } from '../../data/preprocessing/table.ts'
import { foldCase } from '../../data/spellings.ts'
import { readConfig, readSummary } from '../../engine/records/run-folder.ts'
import type { Opened } from '../../workflows/predict/open-answerer.ts'
import { driversOf } from '../../estimators/trust/drivers.ts'
import { fewRowsWarnings } from '../../estimators/trust/fit-warnings.ts'
import { readProfile } from '../../estimators/trust/profile.ts'
import { untested, verdictOf } from '../../estimators/trust/verdict.ts'
import type { Warning } from '../../estimators/trust/warning.ts'
import type { Inputs } from '../../nn/inference/answerer.ts'
import type { TableOptions } from '../group-types.ts'
import type { AgreedColumn } from '../shared/selection.ts'
import type { Group } from './group.ts'
import { doubtWarnings } from './site-warnings.ts'
import { scoreModel } from './score-model.ts'

/** The defaults are those of the fit. A model from elsewhere is scored on all rows. */
interface EvaluateOptions extends Pick<TableOptions, 'target' | 'test' | 'epsilon'> {
  readonly table?: string | undefined
}

/** Whether the model was fitted on the scored rows. */
const seenTexts = {
  no: 'Its fit held out the same rows, unless the tables have changed since.',
  yes: 'It was fitted on this table, so it has probably seen these rows, and the score is too good.',
  unknown: 'If it was fitted on some of these rows, the score is too good.',
} as const

/** @param source - The file of the model */
export async function evaluateAtSites(group: Group, source: string, opened: Opened, options: EvaluateOptions) {
  const { task, inputs } = opened.answerer
  if ((opened.kind !== 'estimator' && opened.kind !== 'network') || (task !== 'classes' && task !== 'values'))
    throw new ConfigError(`evaluate: sites cannot score ${source} — expected a classifier or a regressor (name the run folder of one)`)
  const fit = fitAtSites(source)
  const { table: name = fit?.table, target = opened.answerer.target ?? readProfile(source)?.table?.target, epsilon } = options
  if (name === undefined)
    throw new ConfigError('evaluate: the model names no table of a group (write the name of the table after the model)')
  if (target === undefined) throw new ConfigError('evaluate: the model does not name its target (add --target)')
  const own = fit?.table === name && fit.sites.some((site) => group.sites.includes(site)) ? fit : undefined
  const test = options.test ?? own?.test ?? 0
  const table = await group.siteTable(name, { target, task, test, epsilon }, columnsOf(inputs))
  const ofColumns = inputs.kind === 'columns' ? compareColumns(inputs.like.columns, table.selection.columns) : []

  // With differential privacy, the sites hold out other rows than without it.
  const isUnseen = test > 0 && test === own?.test && own.rows === table.dataset().rows && own.isPrivate === (epsilon !== undefined)
  const seen = isUnseen ? 'no' : own ? 'yes' : 'unknown'
  const found = await scoreModel(table, opened.model, { isUnseen })
  const { scores, sample, importances } = found
  const warnings = [...ofColumns, ...doubtWarnings(table), ...fewRowsWarnings(scores, 'add rows')]
  const fair = 'For a fair score, read the report of its fit, or name a table with new rows.'
  const verdict = seen === 'yes' ? untested(`It has probably seen the scored rows. ${fair}`) : verdictOf(scores, sample, warnings)
  const drivers = await driversOf(undefined, table.dataset(), importances, verdict)
  const rows = counted(scores.rows, test > 0 ? 'held-out row' : 'row')
  return {
    findings: { ...found, warnings, verdict, drivers },
    facts: { table: name, target, test, seen },
    rowsText: `${rows} of ${name}, at the sites ${joinWords(group.sites)}. ${seenTexts[seen]}`,
  }
}

/** The facts of the run folder, if a group has fitted the model. `rows` counts those of the saved model. */
function fitAtSites(source: string) {
  const [table, config] = [readProfile(source)?.table, readConfig(dirname(source))]
  if (!table || config?.fabric !== 'sites') return undefined
  const { flags } = (config.options['fit'] ?? {}) as { readonly flags?: Pick<TableOptions, 'test'> }
  const isPrivate = readSummary(dirname(source))?.privacy !== undefined
  return { table: table.name, rows: table.rows, sites: config.hosts, test: flags?.test ?? 0.2, isPrivate }
}

/** Warns of categories that the model does not know. @throws {DataError} if a column has another type at the sites */
function compareColumns(trained: readonly ColumnInfo[], agreed: readonly AgreedColumn[]): Warning[] {
  return trained.flatMap(({ name, words, ignoresCase }): Warning[] => {
    const found = agreed.find((column) => column.name === name)?.words
    if (!found !== !words) {
      const types = words ? 'categories, got numbers' : 'numbers, got categories'
      throw new DataError(shownText(`evaluate: ${name} has another type at the sites — expected ${types} (fit the model with that type)`))
    }
    const spelled = (word: string): string => (ignoresCase ? foldCase(word) : word)
    const known = new Set(words?.map(spelled))
    const unknown = found?.filter((word) => !known.has(spelled(word))) ?? []
    if (unknown.length === 0) return []
    const message = `The model does not know ${listed(unknown)} in ${name}. Check the spelling, or fit it again with such rows.`
    return [{ code: 'drift', column: name, message }]
  })
}

function columnsOf(inputs: Inputs): string[] {
  if (inputs.kind === 'columns' && inputs.like.isNamed) return inputs.like.columns.map(({ name }) => name)
  if (inputs.kind === 'texts' && inputs.column !== undefined) return [inputs.column]
  throw new ConfigError('evaluate: sites match columns by name, but the model knows no names (fit it on a table with a header)')
}
