import { basename } from 'node:path'
import { noteRowsRead } from '../../../workflows/read/local-copies.ts'
import type { Dataset } from '../../../data/dataset.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import type { Item } from '../../../data/convert/from-baskets.ts'
import { type BasketFileOptions, readBaskets } from '../../../data/readers/read-baskets.ts'
import { sparseOf } from '../../../data/sparse.ts'
import { ConfigError, reworded, TuttiError } from '../../../base/errors.ts'
import { AssociationRules } from '../../../estimators/association/association-rules.ts'
import type { AssociationOptions, AssociationRule } from '../../../estimators/association/find-rules.ts'
import { showLoading } from '../../../workflows/read/show-loading.ts'
import { requireFreeRunFolder } from '../../files/record-folder.ts'
import { asTyped } from '../../options/as-typed.ts'
import { type RunOption, settingsOf, spreadOf } from '../../options/run-options.ts'
import { systemNamed } from '../../options/user-system.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { formatCount, formatPercent, formatRatio } from '../../../base/text/format.ts'
import { formatTable } from '../../terminal/table.ts'
import { openTableFile } from '../../../data/tables/table-file.ts'
import { noteChange } from '../run/run-display.ts'
import { checkHostsOf } from '../../../run/launch/check-hosts-of.ts'
import { assumptions } from '../../../workflows/read/column-notes.ts'
import { flagOf } from '../../../workflows/flags.ts'

/** The parsed flags of `tutti rules`. */
export interface RulesFlags extends Readonly<Record<string, unknown>>, BasketFileOptions, AssociationOptions {
  readonly data: string
  readonly system?: string
  readonly set?: readonly (readonly [string, unknown])[]
  readonly top: number
  readonly output?: string
  readonly exact?: boolean
  readonly out?: string
  readonly resume?: boolean
  readonly force?: boolean
}

const ruleOptions = ['minSupport', 'minConfidence', 'maxLength', 'maxResults']

/** Runs `tutti rules`. @param shared - The options among the flags that are for the workers */
export async function mineRules(flags: RulesFlags, shared: readonly RunOption[], { output, interrupts }: CommandContext): Promise<void> {
  using stop = interrupts()
  const { data: path, out } = flags
  if (flags.resume && out === undefined)
    throw new ConfigError('--resume: there is no folder to resume — expected --out, as in the first run')
  if (out !== undefined && !flags.resume && !flags.force) requireFreeRunFolder(out)
  if (out !== undefined) output.watcher?.onFolder(out)
  const given = (...names: string[]) => Object.fromEntries(Object.entries(flags).filter(([name]) => names.includes(name)))
  const system = flags.system === undefined ? undefined : await systemNamed(flags.system)
  const spread = spreadOf(settingsOf(flags, shared))
  await checkHostsOf(spread, stop.signal)
  await using file = flags.output === undefined ? undefined : await openTableFile(flags.output, output, flags)
  const data = await showLoading(output, basename(path), (onProgress) =>
    readBaskets(path, given('basket', 'item', 'delimiter', 'sheet', 'headerRow', 'encoding'), { onProgress }),
  )
  noteRowsRead(path, data.rows, output, 'basket')
  for (const text of assumptions(data)) output.note(text)
  if (flags.basket === undefined && hasEqualLines(data))
    output.note(`all lines of ${data.name} have equally many items; if it is a table with one item per row, add --basket and --item`)

  try {
    const found = await new AssociationRules(given(...ruleOptions)).fit(data, {
      ...spread,
      ...(system && { system }),
      ...(out !== undefined && { out, overwrite: flags.force === true, ...(flags.resume && { resume: out }) }),
      systemOptions: Object.fromEntries(flags.set ?? []),
      signal: stop.signal,
      onEvent: (event) => {
        stop.listen(out === undefined || event.type === 'preflight' ? undefined : 'a checkpoint after this step')
        output.watcher?.onEvent?.(event)
        noteChange(event, output)
      },
    })
    const { rules_: rules, itemsets_: sets } = found
    const counts = { baskets: data.rows, items: found.nFeaturesIn_, itemsets: sets.length }
    await file?.write(columns, rules.map(rowOf))
    await file?.finish()
    output.result({ ...counts, rules }, () => textOf(data.name, counts, rules, flags.top))
  } catch (error) {
    throw withFlags(asTyped(error))
  }
  if (file) output.print(`\nsaved  ${flags.output}`)
}

/** Whether a file of baskets looks like a table. */
function hasEqualLines({ features, rows }: Dataset): boolean {
  const { starts = [] } = sparseOf(features) ?? {}
  const sizeOf = (row: number): number => (starts[row + 1] as number) - (starts[row] as number)
  // A basket and its item may have the same number, which shortens the line.
  const equal = Array.from({ length: rows }, (_, row) => sizeOf(row) === sizeOf(0)).filter(Boolean).length
  return rows > 2 && equal >= 0.99 * rows
}

/** Replaces the options of the estimator in an error by their flags. */
function withFlags(error: unknown): unknown {
  const names = new RegExp(`\\b(${ruleOptions.join('|')})\\b`, 'g')
  return error instanceof TuttiError ? reworded(error, error.message.replaceAll(names, flagOf)) : error
}

function textOf(
  name: string,
  counts: Record<'baskets' | 'items' | 'itemsets', number>,
  rules: readonly AssociationRule[],
  top: number,
): string {
  const facts = Object.entries({ ...counts, rules: rules.length }).map(([what, count]) => `${what} ${formatCount(count)}`)
  const head = `${name}: ${facts.join(', ')}`
  if (rules.length === 0) return `${head}\nLower --min-support or --min-confidence to find rules.`
  const shown = (items: readonly Item[]): string => shownText(items.join(', '))
  const table = formatTable(rules.slice(0, top), [
    { title: 'baskets with', value: ({ items }) => shown(items) },
    { title: 'also have', value: ({ others }) => shown(others) },
    { title: 'support', value: ({ support }) => formatPercent(support), align: 'right' },
    { title: 'confidence', value: ({ confidence }) => formatPercent(confidence), align: 'right' },
    { title: 'lift', value: ({ lift }) => formatRatio(lift), align: 'right' },
  ])
  return `${head}\n\n${table}${rules.length > top ? `\n… and ${formatCount(rules.length - top)} more (raise --top, or add --output)` : ''}`
}

const columns = [
  ...['items', 'others'].map((name) => ({ name, type: 'text' as const })),
  ...['support', 'confidence', 'lift'].map((name) => ({ name, type: 'number' as const })),
]

const rowOf = (rule: AssociationRule) => [rule.items.join(' + '), rule.others.join(' + '), rule.support, rule.confidence, rule.lift]
