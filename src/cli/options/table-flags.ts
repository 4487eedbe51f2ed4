import { errorFromJSON, TuttiError } from '../../errors.ts'
import { flagOf } from '../terminal/output.ts'

/**
 * What a reader says of a table, with its options as they are typed: `numeric: ['price']` is `--numeric price`, `dates: 'day' or 'month'` is
 * `--dates day or month`.
 */
export function withTableFlags(text: string): string {
  return text
    .replaceAll(/\b(numeric|categorical|ignore): \[((?:'.*?'|\d+)(?:, (?:'.*?'|\d+))*)\]/g, (_, option: string, list: string) => {
      const names = Array.from(list.matchAll(/'(.*?)'(?=,|$)|\d+/g), ([all, name]) => cell(name ?? all))
      return `${flagOf(option)} ${argument(names.join(','))}`
    })
    .replaceAll(/\bdecimal: '([.,])'/g, (_, point: string) => `${flagOf('decimal')} ${point}`)
    .replaceAll("task: 'classification'", '--task classes')
    .replaceAll('label names another column', '--target names another column')
    .replaceAll("label: 'none'", '--target none')
    .replaceAll('(leave out label)', '(leave out --target)')
    .replaceAll("dtype: 'float64'", '--dtype float64')
    .replaceAll("dates: 'day' or 'month'", '--dates day or month')
    .replaceAll(/(?<= )(categorical|missingValues)(?=[ ,]|$)/g, flagOf)
}

/** The same of an error of a reader. */
export function withTableFlagsIn(thrown: unknown): unknown {
  if (!(thrown instanceof TuttiError && thrown.isUsage)) return thrown
  const { code, message, details } = thrown
  return Object.defineProperty(errorFromJSON({ code, message: withTableFlags(message), details }), 'cause', { value: thrown })
}

/** A name in a list with commas. */
const cell = (name: string): string => (/[",]/.test(name) ? `"${name.replaceAll('"', '""')}"` : name)

/** A text as shells take it for one argument. */
const argument = (text: string): string => (/^[\p{L}\p{N}_.,:%+@/-]+$/u.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`)
