import { shellWord } from '../../base/text/shell-word.ts'
import { reworded, TuttiError } from '../../base/errors.ts'
import { flagOf } from '../flags.ts'

/**
 * Replaces reader options in a message with flags: `numeric: ['price']` becomes `--numeric price`, and `dates: 'day' or 'month'` becomes
 * `--dates day or month`.
 */
export function withTableFlags(text: string): string {
  return text
    .replaceAll(
      /\b(numeric|categorical|text|ignore|missingValues): \[((?:'.*?'|\d+)(?:, (?:'.*?'|\d+))*)\]/g,
      (_, option: string, list: string) => {
        const names = Array.from(list.matchAll(/'(.*?)'(?=,|$)|\d+/g), ([all, name]) => name ?? all)
        return `${flagOf(option)} ${shellWord(cellsText(names))}`
      },
    )
    .replaceAll(/\bdecimal: '([.,])'/g, (_, point: string) => `${flagOf('decimal')} ${point}`)
    .replaceAll("task: 'classification'", '--task classes')
    .replaceAll(/\bthe option (sheet|encoding)\b/g, '--$1')
    .replaceAll(/\bheaderRow(?= sets| cannot)/g, flagOf)
    .replaceAll(/\brows: (?=\d+ (leaves|reads) it)/g, '--rows ')
    .replaceAll("target: 'none'", '--target none')
    .replaceAll(/\btarget(?= names another)|(?<=\(leave out )target(?=\))/g, flagOf)
    .replaceAll(/\bzones: '(utc|local)'/g, '--zones $1')
    .replaceAll(/\bstep: '(\w+)'/g, '--step $1')
    .replaceAll("dtype: 'float64'", '--dtype float64')
    .replaceAll("dates: 'day' or 'month'", '--dates day or month')
    .replaceAll(/(?<= )(categorical|missingValues)(?=[ ,]|$)/g, flagOf)
}

/** Applies {@link withTableFlags} to the message of a reader's error. */
export function withTableFlagsIn(thrown: unknown): unknown {
  return thrown instanceof TuttiError && thrown.isUsage ? reworded(thrown, withTableFlags(thrown.message)) : thrown
}

/** Joins names into the value of a flag, and quotes those that need it. */
export function cellsText(names: readonly string[]): string {
  return names.map((name) => (/[",]|^\s|\s$/.test(name) ? `"${name.replaceAll('"', '""')}"` : name)).join(',')
}
