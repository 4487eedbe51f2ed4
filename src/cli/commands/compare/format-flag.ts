import { Option } from 'commander'
import { formats } from '../../../experiments/publish/formats.ts'
import { argument, parseListOf, parseOneOf } from '../../terminal/parse.ts'

/** The flag `--format` of the commands that write tables and figures. */
export function formatFlag(byDefault: 'all' | 'none'): Option {
  const parse = (text: string) => (text === 'all' ? formats : parseListOf(parseOneOf(formats))(text))
  const doc = `also write the tables and figures as ${formats.join(', ')}, or all (default: ${byDefault})`
  return new Option('--format <a,b>', doc).argParser(argument(parse))
}
