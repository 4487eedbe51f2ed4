import { existsSync } from 'node:fs'
import { dirname, normalize, sep } from 'node:path'
import { faultText } from '../../base/text/fault-text.ts'
import { partFiles } from '../../data/files/part-files.ts'
import { ConfigError, DataError } from '../../base/errors.ts'

/** A run is named after its data, so a list of files must be short. */
const longestList = 160

/**
 * The shell expands an unquoted pattern to many arguments. This turns the files after `--data` or `data show` into one pattern again.
 * @throws {ConfigError} if no short pattern matches exactly these files
 */
export function joinParts(args: readonly string[]): readonly string[] {
  const isShow = args[0] === 'data' && args[1] === 'show'
  if (!isShow && !['fit', 'run', 'plan', 'compare'].includes(args[0] ?? '')) return args
  const isPath = (at: number): boolean => at < args.length && !args[at]!.startsWith('-') && existsSync(args[at]!)
  const isArgument = (at: number): boolean => at >= 2 && (args[at - 1] === '--json' || !/^--[^=]*$/.test(args[at - 1]!))
  const start = args.findIndex((_, at) => (isShow ? isArgument(at) : args[at - 1] === '--data') && isPath(at) && isPath(at + 1))
  if (start < 0) return args
  let end = start
  while (isPath(end)) end++
  return args.toSpliced(start, end - start, patternFor(args.slice(start, end)))
}

function patternFor(given: readonly string[]): string {
  const paths = given.map(normalize).filter((path) => !/(^|[/\\])_(SUCCESS|temporary|delta_log|change_data|\w*metadata)$/.test(path))
  const names = paths.map((path) => path.split(sep))
  const wildcards = (names[0] ?? []).map((_, depth) => wildcardFor(names.map((each) => each[depth] ?? ''))).join(sep)
  const list = paths.length === 1 ? paths[0]! : `{${paths.join(',')}}`
  const isListable = !paths.some((path) => /[{},]/.test(path))
  if (isListable && filesOf(wildcards) === partFiles(list)?.join('\n')) return wildcards
  if (isListable && list.length <= longestList) return list
  const mend = `put the pattern in quotes, such as '${dirname(given[0]!)}/*.csv'`
  throw new ConfigError(faultText('data: there are too many files', 'one file, folder or pattern', `${given.length} paths`, mend))
}

function filesOf(pattern: string): string {
  try {
    return partFiles(pattern)?.join('\n') ?? ''
  } catch (error) {
    if (error instanceof DataError) return ''
    throw error
  }
}

/** The common beginning and end of some names, with a star between them. */
function wildcardFor(names: readonly string[]): string {
  const first = names[0]!
  if (names.every((name) => name === first)) return first
  let [start, end] = [first, first]
  for (const name of names) while (!name.startsWith(start)) start = start.slice(0, -1)
  for (const name of names) while (!name.slice(start.length).endsWith(end)) end = end.slice(1)
  return `${start}*${end}`
}
