import { ConfigError } from '../../../base/errors.ts'

export interface JobSize {
  readonly nodes?: number
  /** In minutes. */
  readonly timeLimit?: number
}

/** The options that cannot work, each with its reason. */
const refused = [
  [/^(-[oe]|--(out|output|error|open-mode)$)/, 'the output goes to the run folder (choose it with --out after --)'],
  [/^(-D|--chdir$)/, 'the job runs in the working folder (change to that folder first)'],
  [/^(-a|--array$)/, 'each job needs its own run folder (submit each command separately)'],
  [/^(-W|--wait$)/, 'the command returns at once (wait with tutti runs --follow)'],
  [/^(-Q|--(wrap|test-only|usage|signal)$)/, 'tutti controls the job (change the script of --print instead)'],
] as const

const nameOf = ([flag = '']: readonly string[]): string => flag.split('=')[0]!

/**
 * The options of a job, each with its value. Those of the user come last, so they count.
 * @throws {ConfigError} if an option of the user cannot work
 */
export function sbatchOptions(command: string, { nodes, timeLimit }: JobSize, words: readonly string[]): string[][] {
  const given: string[][] = []
  for (const word of words) {
    if (word.startsWith('-')) given.push([word])
    else if (given.at(-1)?.length === 1 && !given.at(-1)![0]!.includes('=')) given.at(-1)!.push(word)
    else throw new ConfigError(`submit: '${word}' belongs to no option (put the command after --)`)
  }
  const find = (pattern: RegExp): string | undefined => given.map(nameOf).find((name) => pattern.test(name))
  for (const [pattern, reason] of refused)
    if (find(pattern)) throw new ConfigError(`submit: ${find(pattern)} does not apply, because ${reason}`)
  if (timeLimit !== undefined && find(/^(-t|--time$)/)) throw new ConfigError('submit: there are two time limits (leave out --time)')
  // A whole node would come with all its GPUs.
  const size = given.some((option) => /^(-G|--gpus|--gres[= ].*gpu)/.test(option.join(' '))) ? '--cpus-per-gpu=2' : '--exclusive'
  const own = [
    `--job-name=tutti-${command}`,
    nodes !== undefined && `--nodes=${nodes}`,
    timeLimit !== undefined && `--time=${timeLimit}`,
    !find(/^(-[ncs]|--(ntasks|cpus-per|exclusive|oversubscribe))/) && size,
    '--requeue',
    '--no-kill',
    '--open-mode=append',
  ]
  return [...own.flatMap((option) => (option ? [[option]] : [])), ...given]
}

/** Whether Slurm may give the job several nodes. */
export function maySpanNodes({ nodes }: JobSize, options: readonly (readonly string[])[]): boolean {
  return nodes === undefined ? options.some((option) => /^(-[nwF]|--(ntasks|nodelist|nodefile)$)/.test(nameOf(option))) : nodes > 1
}

/** Slurm expands `%j` and the like in the name of a log, unless the name has a backslash. */
export function logOptions(path: string): string[] {
  const pattern = path.includes('\\') ? path.replaceAll('\\', '\\\\') : path.replaceAll('%', '%%')
  return [`--output=${pattern}`, `--error=${pattern}`]
}
