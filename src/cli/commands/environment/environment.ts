import type { Command } from 'commander'
import { shownText } from '../../../base/text/fault-text.ts'
import { ConfigError } from '../../../base/errors.ts'
import { didYouMean } from '../../../base/nearest-name.ts'
import type { EnvironmentCheck } from '../../../systems/reinforcement/parts/check/check-environment.ts'
import { type EnvironmentInfo, infoOf } from '../../../systems/reinforcement/parts/environment.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { exitCodes } from '../../terminal/failure.ts'
import { counted, formatCount, formatNumber } from '../../../base/text/format.ts'
import { pathArgument } from '../../files/declared-paths.ts'
import { numberIn } from '../../terminal/parse.ts'
import { formatFacts, formatTable } from '../../terminal/table.ts'

/** `tutti environment list | check ID|FILE` lists the environments for reinforcement learning, or tests one. */
export const addEnvironment: AddCommand = (program, context) => {
  const environment = program
    .command('environment')
    .summary('list environments for reinforcement learning, or check your own')
    .description('Lists the built-in environments for reinforcement learning, or checks whether an environment keeps the rules.')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti environment\n  tutti environment check cart-pole\n  tutti environment check ./my-environment.ts',
    )
  environment
    .command('list', { isDefault: true })
    .description('list the built-in environments')
    .allowExcessArguments()
    .option('--json', 'print one JSON document')
    .action((_options: unknown, { args: [word] }: Command) => {
      if (word === undefined) return list(context)
      const fix = didYouMean(word, ['list', 'check']) || ` (try tutti environment check ${word})`
      throw new ConfigError(`environment: unknown command '${word}' — expected list or check${fix}`)
    })
  environment
    .command('check')
    .description('test an environment, and print a fix for each problem; the exit code is 1 if there is a problem')
    .addArgument(
      pathArgument('input', '<id|file>', 'an environment such as cart-pole or gym:CartPole-v1, or a file such as ./my-environment.ts'),
    )
    .option('--timeout <seconds>', 'maximum time for one call of the environment', numberIn({ min: 1, max: 86_400 }), 30)
    .option('--json', 'print one JSON document')
    .action((name: string, { timeout }: { timeout: number }) => check(name, timeout, context))
}

async function list({ output }: CommandContext): Promise<void> {
  const { environments } = await import('../../../systems/reinforcement/parts/environments/index.ts')
  const { gridSizes } = await import('../../../systems/reinforcement/parts/environments/grids.ts')
  const all = Object.values(environments).map(infoOf)
  output.result(all, () =>
    [
      formatTable(all, [
        { title: 'environment', value: ({ id }) => id },
        { title: 'what', value: ({ title }) => title },
        { title: 'observation', value: ({ observation }) => observation.join(' × '), align: 'right' },
        { title: 'actions', value: actionsText },
        { title: 'solved at', value: ({ solvedAt }) => solvedAt?.toString(), align: 'right' },
      ]),
      '',
      `The number in grid/… is the size, from ${gridSizes.min} to ${gridSizes.max}. gym:ID is an environment of Gymnasium, such as gym:CartPole-v1.`,
      'tutti run --environment ID trains an agent, and tutti environment check FILE tests your own environment.',
    ].join('\n'),
  )
}

function actionsText({ actions, bounds, players }: EnvironmentInfo): string {
  return `${actions}${bounds === undefined ? '' : ' continuous'}${players === undefined ? '' : `, ${players} players`}`
}

async function check(name: string, timeoutSeconds: number, context: CommandContext): Promise<void> {
  const { checkElsewhere } = await import('./check-elsewhere.ts')
  using interrupts = context.interrupts().listen()
  const result = await checkElsewhere(name, { timeoutSeconds, signal: interrupts.signal })
  const passed = result.problems.length === 0
  context.output.result({ passed, ...result }, () => checkText(result.environment, result))
  if (!passed) context.endWith(exitCodes.failed)
}

function checkText(environment: EnvironmentInfo, { problems, random, undecided }: EnvironmentCheck): string {
  const { observation, solvedAt } = environment
  const id = shownText(environment.id)
  if (random === undefined) {
    const lines = problems.map(({ problem, fix }) => `problem  ${problem}\nfix      ${fix}`)
    return [`${id} has ${counted(problems.length, 'problem')}`, ...lines].join('\n\n')
  }
  const { episodes, meanReturn, meanSteps, stepsPerSecond } = random
  const sample = episodes === 1 ? 'one episode' : `mean of ${episodes} episodes`
  const facts = formatFacts([
    ['observation', observation.join(' × ')],
    ['actions', actionsText(environment)],
    ['random policy', `return ${formatNumber(meanReturn)} in ${formatNumber(meanSteps)} steps (${sample})`],
    ...(solvedAt === undefined ? [] : [['solved at', `${solvedAt}`] as const]),
    ['speed', `${formatCount(Number(stepsPerSecond.toPrecision(2)))} steps/s`],
    ...(undecided === undefined ? [] : [['undecided', undecided] as const]),
  ])
  return `${id} passed all checks\n\n${facts}`
}
