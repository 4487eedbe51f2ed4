import { ConfigError } from '../../base/errors.ts'
import { pathArgument } from '../files/declared-paths.ts'
import { statementText } from '../../experiments/claim-text.ts'
import type { AnySystem, OptionSpec } from '../../systems/define.ts'
import type { AddCommand } from '../terminal/context.ts'
import { type Column, formatFacts, formatTable, wrapText } from '../terminal/table.ts'
import { systemNamed } from '../options/user-system.ts'
import { kebabCase } from '../../workflows/flags.ts'

/** `tutti systems [id]` lists the systems, or describes one. */
export const addSystems: AddCommand = (program, { output }) => {
  program
    .command('systems')
    .summary('list systems, or describe one')
    .description(
      'Lists the systems: published methods of training with several workers. With an id, shows its paper, options, costs and tuning advice.',
    )
    .addArgument(pathArgument('input', '[id]', 'a system, such as bsp, or your own file'))
    .option('--family <name>', 'list only one family, such as pipeline; an unknown name lists all')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti systems\n  tutti systems --family federated\n  tutti systems ssp\n  tutti systems ./my-system.ts',
    )
    .action(async (id: string | undefined, { family }: { readonly family?: string }) => {
      if (id === undefined) {
        const { systems } = await import('../../systems/index.ts')
        const all = ofFamily(Object.values(systems), family)
        output.result(
          all.map(withoutCode),
          () =>
            `${formatSystems(all)}\n\n† built from the abstract of its paper alone\ntutti systems ID describes one, and --family NAME lists one family.`,
        )
        return
      }
      if (family !== undefined) throw new ConfigError(`systems: --family selects from the list — expected no id beside it, got ${id}`)
      const system = await systemNamed(id)
      const { recoveryText } = await import('../../systems/recovery.ts')
      output.result(withoutCode(system), () => formatSystem(system, recoveryText(system)))
    })
}

function ofFamily(all: readonly AnySystem[], family: string | undefined): readonly AnySystem[] {
  const chosen = all.filter((system) => system.family === (family ?? system.family))
  if (chosen.length > 0) return chosen
  const families = [...new Set(all.map((system) => system.family))].sort()
  throw new ConfigError(`--family: unknown family '${family}' — expected one of ${families.join(', ')}`)
}

/** The metadata and options of a system, without its code and its file. */
function withoutCode(system: AnySystem): Record<string, unknown> {
  const hidden = ['learner', 'code', 'module', 'assumed']
  return Object.fromEntries(Object.entries(system).filter(([key, value]) => typeof value !== 'function' && !hidden.includes(key)))
}

function formatSystems(all: readonly AnySystem[]): string {
  return formatTable(all, [
    { title: 'system', value: (system) => system.id },
    { title: 'title', value: ({ title, isFromAbstract }) => (isFromAbstract ? `${title} †` : title) },
    { title: 'family', value: (system) => system.family },
    { title: 'year', value: (system) => String(system.reference.year) },
    { title: 'fabrics', value: (system) => system.fabrics.join(' '), isOptional: true },
    {
      title: 'learns',
      value: ({ kind, networks = 'every network', workloads }) => (kind === 'deep' ? networks : workloads[0]),
      isOptional: true,
    },
  ])
}

function formatSystem(system: AnySystem, recovery: string): string {
  const { authors, title, venue, year, place, url } = system.reference
  const read = system.isFromAbstract ? 'built from the abstract alone' : undefined
  const source = [`${authors}: ${title}. ${venue}, ${year}`, place, url, read].filter((part) => part !== undefined).join(', ')
  const facts: readonly (readonly [field: keyof AnySystem, title: string, text: string])[] = [
    ['reference', 'source', source],
    ['fabrics', 'fabrics', system.fabrics.join(', ')],
    ['workloads', 'workloads', workloadsOf(system)],
    ['rung', 'vs one worker', rungs[system.rung] ?? `equal, up to a relative error of ${system.rung}`],
    ...(system.repeats ? [['repeats', 'repeatable', system.repeats] as const] : []),
    ...(system.reveals === 'sums' ? [['reveals', 'at sites', 'reveals only sums, so owners can run it'] as const] : []),
    ['maxStaleness', 'staleness', system.maxStaleness],
    ['evaluates', 'scored', system.evaluates],
    ['bytesPerStep', 'bytes per step', system.bytesPerStep],
    ['recovery', 'a lost worker', recovery],
    ['faultOutcome', 'no restarts', faultOutcomes[system.faultOutcome]],
    ['tuning', 'tuning', system.tuning],
    ...system.claims.map(
      (claim) => ['claims', claim.isProperty ? 'property' : 'paper claims', statementText({ ...claim, claim: claim.text })] as const,
    ),
    ...system.deviations.map((text) => ['deviations', 'deviation', text] as const),
  ]
  // Custom systems may omit some metadata. Defaults that were only assumed are not shown.
  const stated = facts.filter(
    ([field]) => !(system.assumed as readonly string[]).includes(field) || field === 'fabrics' || field === 'workloads',
  )
  const options = Object.entries<OptionSpec>(system.options)
  const optionTable = options.length === 0 ? 'none' : formatTable(options, optionColumns)
  const head = `${system.id}: ${system.title} (${system.family})${system.summary === system.title ? '' : `\n${wrapText(system.summary)}`}`
  return `${head}\n\n${formatFacts(stated.map(([, title, text]) => [title, text]))}\n\nOptions, as --set NAME=VALUE:\n${optionTable}`
}

/** The workloads of a system. A system for networks can train others, too. */
function workloadsOf({ kind, networks = 'every network', workloads }: AnySystem): string {
  return kind === 'deep' ? `${networks}, such as ${workloads.join(', ')}` : workloads.join(', ')
}

const rungs: Partial<Record<AnySystem['rung'], string>> = {
  bit: 'identical, bit for bit',
  metric: 'only the final scores are comparable',
  statistical: 'only the mean scores over several seeds are comparable',
}

const faultOutcomes: Readonly<Record<AnySystem['faultOutcome'], string>> = {
  1: 'ends with an error that names it',
  2: 'ends the run, which --resume continues',
  3: 'the others continue',
  majority: 'the others continue while a majority is left',
}

const optionColumns: readonly Column<readonly [string, OptionSpec]>[] = [
  { title: 'option', value: ([name]) => kebabCase(name) },
  { title: 'default', value: ([, spec]) => String(spec.default) },
  { title: 'takes', value: ([, spec]) => describeValues(spec) },
  { title: 'what it does', value: ([, spec]) => spec.doc },
]

/** Describes the values that an option accepts. */
function describeValues(spec: OptionSpec): string {
  if (spec.type === 'boolean') return 'true | false'
  if (spec.type === 'text') return 'text'
  if (spec.type === 'broker') return 'URL | none'
  if (spec.type === 'choice') return spec.choices.join(' | ')
  const kind = `${spec.orAuto ? 'auto | ' : ''}${spec.type}`
  const low = spec.min === undefined ? '' : ` ≥ ${spec.min}`
  const high = spec.max === undefined ? '' : ` ≤ ${spec.max}`
  return kind + low + high
}
