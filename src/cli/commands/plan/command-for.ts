import { shellWord } from '../../../base/text/shell-word.ts'
import { networkText } from '../../options/parse-experiment.ts'
import { planOptions, type PlanSettings } from './plan-options.ts'
import { cellsText } from '../../../workflows/read/table-flags.ts'
import { flagOf } from '../../../workflows/flags.ts'

/** The command that runs a system with the options that it was planned with. */
export function commandFor(system: string, { network, ...settings }: PlanSettings, systemOptions: object = {}): string {
  const options = Object.entries({ system, ...settings, ...(network && { network: networkText(network) }) })
  const own = Object.entries(systemOptions).map(([name, value]) => `--set ${name}=${String(value)}`)
  return ['tutti run', ...options.flatMap(([name, value]) => flagsFor(name, value)), ...own].join(' ')
}

function flagsFor(name: string, value: unknown): string[] {
  const flag = flagOf(name)
  if (typeof value === 'boolean') return [value ? flag : flag.replace('--', '--no-')]
  const isRepeatable = planOptions.some((option) => option.name === name && option.repeatable)
  const texts = isRepeatable
    ? (value as (string | string[])[]).map((each) => (Array.isArray(each) ? cellsText(each) : each))
    : [String(value)]
  // The value of `--mpirun-arg` often looks like a flag itself.
  return texts.map((text) => `${flag}${name === 'mpirunArg' ? '=' : ' '}${shellWord(text)}`)
}
