import { extname, resolve } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { findModelFile } from '../../engine/records/find-model.ts'
import type { AddCommand } from '../terminal/context.ts'
import { formatCount, formatMetric } from '../../base/text/format.ts'
import { pathArgument, pathOption } from '../files/declared-paths.ts'
import { argument, parseCount, parseWhole } from '../terminal/parse.ts'
import { formatFacts } from '../terminal/table.ts'

interface PlayFlags {
  readonly environment?: string
  readonly episodes?: number
  readonly seed: number
  readonly output?: string
}

const examples = `
Examples:
  tutti play runs/pole
  tutti play runs/pole/best.onnx --episodes 1000 -o agent.svg
  tutti play runs/coin --environment ./coin.ts`

/** `tutti play` evaluates and animates a saved policy. */
export const addPlay: AddCommand = (program, { output }) => {
  program
    .command('play')
    .summary('evaluate and animate a trained agent')
    .description('Lets a saved policy play new episodes without exploration. Prints their return, and can write an animation of one more.')
    .addArgument(pathArgument('model', '<from>', 'the run folder of an agent, or an .onnx file'))
    .addOption(
      pathOption('input', '--environment <id>', 'where to play; needed unless the environment is built in (default: that of the training)'),
    )
    .option('--episodes <n>', 'number of episodes (default: 100, unless the environment says otherwise)', argument(parseCount))
    .option('--seed <n>', 'seed of the episodes', argument(parseWhole), 1)
    .addOption(pathOption('output', '-o, --output <file>', 'write an animation to this .svg file'))
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action(async (from: string, { environment, episodes, seed, output: target }: PlayFlags) => {
      if (target !== undefined && extname(target).toLowerCase() !== '.svg')
        throw new ConfigError(`play: an animation is written as SVG — expected a file ending in .svg, got ${target}`)
      const source = findModelFile('play', from)
      const { loadPolicy } = await import('../../run/agents/load-policy.ts')
      await using policy = await loadPolicy(source, environment === undefined ? {} : { environment })
      if (target !== undefined) replaceFile(target, new TextEncoder().encode(await policy.animate({ seed })))
      const { mean, standardError, returns } = await policy.evaluate({ seed, ...(episodes !== undefined && { episodes }) })
      const { id } = policy.environment
      const sorted = returns.toSorted((a, b) => a - b)
      const text = (value: number | undefined): string => formatMetric('return', value)
      const result = { source, environment: id, mean, standardError, returns, ...(target !== undefined && { animation: resolve(target) }) }
      output.result(result, () =>
        formatFacts([
          ['environment', shownText(id)],
          ['episodes', formatCount(returns.length)],
          ['return', returns.length === 1 ? text(mean) : `${text(mean)} ± ${text(standardError)} (mean and its standard error)`],
          ['range', `${text(sorted[0])} to ${text(sorted.at(-1))}`],
          ...(target === undefined ? [] : [['animation', target] as const]),
        ]),
      )
    })
}
