import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'

/** The latest rows: by the column `time`, or else at the end of the table. With `column`, their groups are new, too. */
interface Latest {
  readonly kind: 'last'
  readonly time?: string | undefined
  /** The first time that is held out. It replaces `share`. */
  readonly after?: string | undefined
  readonly column?: string | undefined
  /** Whether copies of a row at other times stay on one side. */
  readonly isDistinct?: true
}

/**
 * How rows are held out: at random, at random with all their copies (`distinct`), as whole groups of rows with the same value in a column,
 * or from the latest times.
 */
export type SplitRule = (
  | { readonly kind: 'random' | 'distinct'; readonly column?: undefined }
  | { readonly kind: 'by'; readonly column: string }
  | Latest
) & {
  /** The fraction of the rows to hold out, from 0 to 0.9. */
  readonly share: number
  /** Present if tutti has chosen another rule than `random`. The words continue a sentence after `because`. */
  readonly reason?: string
  /** Set if tutti has looked for copies of rows, and found too few to matter. @internal */
  readonly hasFewCopies?: true
}

const defaultShare = 0.2
const largestShare = 0.9

const notations = 'auto, random, distinct, by:COLUMN, last, last:COLUMN or after:COLUMN=DATE'

/** Whether the checks of the rows choose the rule. */
export const isAutomatic = (text: string | undefined): boolean => text === undefined || /^auto(:|$)/.test(text)

/**
 * Parses a rule such as `random:20%`, `by:customer` or `after:day=2024-11-01,by:customer`. For `auto`, it returns the rule for plain rows.
 * @param test - The fraction to hold out if the text has no percentage (default: 0.2)
 * @throws {ConfigError} for any other text, or if the percentage contradicts `test`
 */
export function parseSplit(text = 'auto', test?: number): SplitRule {
  const [, rules = '', percent] = /^(.+?)(?::(-?\d+(?:\.\d+)?) ?%)?$/s.exec(text) ?? []
  const share = percent === undefined ? (test ?? defaultShare) : Number(percent) / 100
  const rule = ruleOf(rules, share)
  if (!rule) {
    const fix = 'write the share with a percent sign, as in random:20%, and two rules as in last:day,by:customer'
    throw new ConfigError(faultText('split: unknown notation', notations, `'${text}'`, fix))
  }
  if (!(share >= 0 && share <= largestShare))
    throw new ConfigError(`split: the share is out of range — expected 0% to ${100 * largestShare}%, got ${percent ?? 100 * share}%`)
  if (test !== undefined && Math.abs(test - share) > 1e-9)
    throw new ConfigError(
      faultText('split: the shares contradict each other', 'one share', `split ${text} and test ${test}`, 'leave out test'),
    )
  if (percent !== undefined && rule.kind === 'last' && rule.after !== undefined)
    throw new ConfigError(faultText('split: a date decides the share', 'no percentage', `'${text}'`, 'leave it out'))
  return rule
}

function ruleOf(text: string, share: number): SplitRule | undefined {
  if (text === 'auto' || text === 'random') return { kind: 'random', share }
  if (text === 'distinct') return { kind: 'distinct', share }
  const parts = text.split(/,(?=by:|after:|last(?::|$)|distinct$)/)
  const column = parts.find((part) => /^by:./s.test(part))?.slice('by:'.length)
  const isDistinct = parts.includes('distinct') || undefined
  const [ofTime, ...others] = parts.filter((part) => part !== `by:${column}` && part !== 'distinct')
  if (others.length > 0 || parts.length > 2) return undefined
  if (ofTime === undefined) return isDistinct ? undefined : { kind: 'by', column: column!, share }
  // A share without its percent sign is no column.
  const found = /^last(?::(?!0?\.\d+$|\d0$)(?<time>.+))?$/s.exec(ofTime) ?? /^after:(?<time>.+)=(?<after>.+)$/s.exec(ofTime)
  if (!found) return undefined
  const { time, after } = found.groups!
  return { kind: 'last', share, ...present({ time, after, column, isDistinct }) }
}

/** The notation of a rule, without its share. */
export function splitText(rule: SplitRule): string {
  const groups = rule.column === undefined ? [] : [`by:${rule.column}`]
  if (rule.kind !== 'last') return groups[0] ?? rule.kind
  const { time, after } = rule
  const latest = time === undefined ? 'last' : after === undefined ? `last:${time}` : `after:${time}=${after}`
  return [latest, ...groups, ...(rule.isDistinct ? ['distinct'] : [])].join()
}

/** Says which rows were held out. @param rows - Their number and their noun, such as `80 rows that were held out` */
export function heldOutText(rule: SplitRule, rows: string): string {
  if (rule.kind === 'distinct') return `${rows}, each with all its copies`
  const groups = rule.column === undefined ? '' : `, from other groups of ${rule.column}`
  if (rule.kind !== 'last') return rows + groups
  if (rule.time === undefined) return `the last ${rows}${groups}`
  return rule.after === undefined
    ? `the latest ${rows}, by ${rule.time}${groups}`
    : `${rows}, with ${rule.time} from ${rule.after} on${groups}`
}

/** The sentence for a rule that tutti has chosen. */
export function reasonText(rule: SplitRule): string | undefined {
  return rule.reason && `The split is ${splitText(rule)}, because ${rule.reason}. For random rows, add --split random.`
}

/** A rule for scripts and records: its notation, and why tutti has chosen it. */
export interface SplitFacts {
  readonly rule: string
  readonly reason?: string
}

export const splitFacts = (rule: SplitRule): SplitFacts => ({ rule: splitText(rule), ...present({ reason: rule.reason }) })
