/** The stages of a fit that differ for a ranking. A regressor learns the grades, and whole queries are held out. */
import { ConfigError, DataError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import type { Dataset, Tensor } from '../../data/dataset.ts'
import { copiedRows } from '../../data/disk/blocks.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { isNumber } from '../../data/preprocessing/table.ts'
import { libsvmQueries } from '../../data/readers/libsvm-queries.ts'
import { hasUnlabelled } from '../../data/rows/unlabelled.ts'
import { columnOf, mapped } from '../../data/rows/views.ts'
import { withoutColumn } from '../../data/rows/without-column.ts'
import { divideMarked } from '../../estimators/model-selection/hold-out.ts'
import { placeOf } from '../../estimators/model-selection/place-of.ts'
import { withGroups } from '../../estimators/model-selection/split-keys.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'
import { rowsHere } from '../fit/rows-here.ts'
import { withSerialNumbers } from '../fit/serial-numbers.ts'
import type { RowPlace, WorkflowOptions } from '../fit/workflow.ts'
import { judgeRanking } from './judge-ranking.ts'
import { qid, queriesInColumn } from '../../estimators/ranking/query-column.ts'
import { Ranker } from '../../estimators/ranking/ranker.ts'

export function rankingPlace(table: Dataset, options: WorkflowOptions): RowPlace {
  const { within = qid, seed = 1 } = options
  const { rows: given, count, groups, names } = separateQueries(table, options.within)
  const better = options.better ?? usualDirection(withGrades(given), groups, options)
  const rows = better === 'lower' ? negated(withGrades(given)) : withGrades(given)
  if (count < 2 || count === rows.rows) {
    const got = count < 2 ? 'one query' : 'another query in each row'
    throw new DataError(faultText(`ranking: ${within} does not group the rows`, 'several queries with several rows', got, 'check --within'))
  }
  const rule = { kind: 'by', column: within, share: parseSplit(options.split, options.test).share } as const
  return {
    ...rowsHere(rows, options),
    table,
    divide: () => withSerialNumbers(divideMarked(withGroups(rows, groups), rule, Math.ceil(rule.share * rows.rows), seed)),
    judge: (workflow, { scored }) => judgeRanking(workflow, scored, table, { names, better }),
    complete: (regressor) => Ranker.of(regressor, within, better),
  }
}

const placeName = /(^|[^a-z])(pos|position|rank|ranking|place|placing)([^a-z]|$)/i

/** @throws {ConfigError} if the name or the values of the target suggest that 1 is the best */
function usualDirection({ targetName = 'the target', target }: Dataset, queries: Tensor<'float64'>, { resume }: WorkflowOptions): 'higher' {
  if (resume !== undefined || !(placeName.test(targetName) || countsRows(target!, queries))) return 'higher'
  const fix = 'add --better lower if 1 is the best, or else --better higher'
  throw new ConfigError(faultText('ranking: the target may be a position', 'grades, of which a higher one is better', targetName, fix))
}

/** Whether the targets of most queries are the numbers from 1, each once. Only the first rows are read. */
function countsRows(target: Tensor, queries: Tensor<'float64'>): boolean {
  const first = { start: 0, end: Math.min(target.shape[0], 5000) }
  const [targets, groups] = [copiedRows(target, first).values, copiedRows(queries, first).values]
  const lists = [...Map.groupBy(Array.from(targets), (_, row) => groups[row]).values()].filter(({ length }) => length > 2)
  const counting = lists.filter((list) => list.toSorted((a, b) => a - b).every((value, at) => value === at + 1))
  return counting.length > 0.8 * lists.length
}

function negated(rows: Dataset): Dataset {
  const target = rows.target!
  const view = { kind: 'rescale', centre: 0, divisor: -1 } as const
  return changeDataset(rows, { target: mapped<typeof target>({ dtype: 'float32', shape: target.shape }, view, target), source: undefined })
}

/** A reader takes a few distinct integers for classes. */
function withGrades(table: Dataset): Dataset {
  const { target, classes } = table
  if (target?.shape.length !== 1 || classes?.every(isNumber) === false) {
    const got = classes ? listed(classes) : 'no such target'
    throw new DataError(
      faultText(`ranking: ${table.name} has no grades`, 'one number for each row', got, 'name their column as the target'),
    )
  }
  if (hasUnlabelled(table)) throw new DataError(`ranking: some rows of ${table.name} have no grade (read it with unlabelled: 'drop')`)
  if (!classes) return table
  const grades = { kind: 'lookup', table: classes.map(Number) } as const
  return changeDataset(table, {
    target: mapped<NonNullable<Dataset['target']>>({ dtype: 'float32', shape: target.shape }, grades, target),
    classes: undefined,
    source: undefined,
    test: undefined,
  })
}

interface Separated {
  readonly rows: Dataset
  readonly count: number
  /** The query of each row. A column of a large table stays with the workers. */
  readonly groups: Tensor<'float64'>
  /** The name of each value of `groups`. It is empty if the values are the names. */
  readonly names: readonly string[]
}

function separateQueries(table: Dataset, within: string | undefined): Separated {
  const name = within ?? qid
  const queries = name === qid ? libsvmQueries(table) : undefined
  if (queries) {
    const groups = { dtype: 'float64', shape: [table.rows], values: Float64Array.from(queries.codes) } as const
    return { rows: changeDataset(table, {}), count: queries.values.length, groups, names: queries.values }
  }
  if (within === undefined)
    throw new ConfigError(`ranking: ${table.name} has no queries — expected qid in a LIBSVM file, or a column (name it with --within)`)
  const column = placeOf(table, name, 'within')
  return {
    rows: withoutColumn(table, column),
    count: queriesInColumn(table, column, name).values.length,
    groups: columnOf(table.features, column),
    names: table.categories?.[column] ?? [],
  }
}
