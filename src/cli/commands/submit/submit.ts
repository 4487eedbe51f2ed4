import { ConfigError } from '../../../base/errors.ts'
import { pathArgument } from '../../files/declared-paths.ts'
import type { AddCommand } from '../../terminal/context.ts'
import { argument, parseCount } from '../../terminal/parse.ts'
import type { SubmitFlags } from './submit-job.ts'

const examples = `
Examples:
  tutti submit --nodes 4 --time-limit 24h -- fit customers.csv --target stays --minutes 600
  tutti submit --nodes 2 --partition=long -- run --workload lenet-5/mnist --epochs 5000
  tutti submit --print --nodes 2 -- fit customers.csv --target stays

Other options before -- go to sbatch. The job takes whole nodes, unless they ask for a number of tasks or cores.
tutti runs --follow shows the job. tutti runs --stop and scancel save the run and end the job.`

/** `tutti submit` queues a command as a Slurm job. */
export const addSubmit: AddCommand = (program, context) => {
  program
    .command('submit')
    .summary('run fit, run or stream as a Slurm job')
    .description('Checks a command, and queues it with sbatch. The job continues after its time limit and after the loss of a node.')
    .usage('[options] [options of sbatch] -- <command...>')
    .addArgument(pathArgument('unchecked', '[command...]', 'fit, run or stream, with its flags'))
    .option('-N, --nodes <n>', 'number of nodes (default: 1)', argument(parseCount))
    .option(
      '--time-limit <time>',
      'time after which the job saves and queues again, such as 30m, 24h or 2d (default: that of the partition)',
      argument(parseMinutes),
    )
    .option('--print', 'only print the script of the job')
    .option('--json', 'print one JSON document')
    .allowUnknownOption()
    .addHelpText('after', examples)
    .action(async (words: string[], flags: SubmitFlags) => {
      // commander keeps `--` only after an unknown option.
      const end = words[0]?.startsWith('-') ? words.indexOf('--') : -1
      const { submitJob } = await import('./submit-job.ts')
      await submitJob(words.slice(end + 1), words.slice(0, Math.max(0, end)), flags, context)
    })
}

/** Slurm counts whole minutes. */
function parseMinutes(text: string): number {
  const [, days = 0, hours = 0, minutes = 0] = /^(?:([\d.]+)d)?(?:([\d.]+)h)?(?:(\d+)m(?:in)?)?$/.exec(text) ?? []
  const total = Math.round(1440 * Number(days) + 60 * Number(hours) + Number(minutes))
  if (total >= 1) return total
  throw new ConfigError(`expected a time of at least a minute, such as 30m, 1h30m or 2d, got '${text}'`)
}
