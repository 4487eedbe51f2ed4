/** Wraps the lines of results, notes and help that are wider than the terminal. */
import type { HelpConfiguration } from 'commander'
import { fillLines, textWidth } from '../../base/text/text-width.ts'

/** The indentation of a line, with a title such as `model     `. */
const lead = /^ *(\S.{0,26}? {2,})?/

/** A command that the user may copy stays on one line, and so does a number with its unit. */
const word = /(?<=(: |\(|with |run ))(tutti|npm) [a-z][^;(),]*(?<! )\S*|\S*\d (%|m?s\b|[KMG]iB)\S*|\S+/g

/** Wraps one line at spaces. Its continuation starts below its text. */
export function fitLine(line: string, columns: number): string {
  if (textWidth(line) <= columns) return line
  const start = lead.exec(line)![0]
  const words = line.slice(start.length).match(word) ?? []
  return start + fillLines(words, Math.max(20, columns - textWidth(start))).join(`\n${' '.repeat(textWidth(start))}`)
}

/** Like {@link fitLine} for a whole help text. A long example continues after a backslash, so it can still be copied. */
export function fitHelp(text: string, columns: number): string {
  const fit = (line: string): string => {
    const [, command, comment] = /^ {2}((?:.*\| )?tutti .*?)(?: {2,}(.*))?$/.exec(line) ?? []
    if (command === undefined || textWidth(line) <= columns) return fitLine(line, columns)
    const parts = fillLines(command.match(/(-\S+ (?!-))?("[^"]*"|'[^']*'|\S)+/g)!, columns - 8)
    const above = comment === undefined ? [] : fillLines(comment.split(' '), columns - 4).map((each) => `  # ${each}\n`)
    return `${above.join('')}  ${parts.join(' \\\n      ')}`
  }
  // A sentence that the source breaks is joined first.
  return text
    .replaceAll(/(?<=^\S.{80,}[^.:\n])\n(?=\S)/gm, ' ')
    .split('\n')
    .map(fit)
    .join('\n')
}

/** A longer flag has its description on the next line. */
const widestTerm = 28

export const helpLayout: HelpConfiguration = {
  subcommandTerm: (command) => command.name(),
  formatItem(term, termWidth, description, { helpWidth = 80 }) {
    const width = Math.min(termWidth, widestTerm)
    const below = `\n${' '.repeat(width + 4)}`
    const text = fillLines(description.split(' '), Math.max(20, helpWidth - width - 4)).join(below)
    return `  ${term.length > width ? term + below : term.padEnd(width + 2)}${text}`.trimEnd()
  },
}
