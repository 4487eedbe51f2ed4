import { resolve } from 'node:path'
import { isAddress, shownAddress, withoutSecrets } from '../../../base/text/address.ts'
import { shellWord } from '../../../base/text/shell-word.ts'
import { withoutLogin } from '../../../fabric/broker/broker-url.ts'
import { supervisorPath } from '../../background/detach.ts'

export interface JobScript {
  readonly text: string
  /** The arguments that the script takes from its environment, by the names of their variables. */
  readonly secrets: Readonly<Record<string, string>>
  /** The options of sbatch that the script lacks. */
  readonly omitted: readonly string[]
}

function mayBeSecret(word: string): boolean {
  const value = word.replace(/^[\w-]+=/, '')
  if (isAddress(value) && shownAddress(value) !== value) return true
  return withoutSecrets(withoutLogin(word)) !== word || /(token|secret|password|key)(_\w*)?=/i.test(word)
}

/** sbatch has its own rules for quotes, so only plain options become lines of the script. */
const suitsScript = (option: string): boolean => /^[\w=@%+:,./[\] -]+$/.test(option) && !mayBeSecret(option) && !/^--export.+=/.test(option)

/** @param options - Each option of sbatch, with its value if that is a separate word */
export function jobScript(dir: string, args: readonly string[], options: readonly (readonly string[])[]): JobScript {
  const secrets: Record<string, string> = {}
  const words = args.map((word) => {
    if (!mayBeSecret(word)) return shellWord(word)
    const name = `TUTTI_SECRET_${Object.keys(secrets).length + 1}`
    secrets[name] = word
    return `"\${${name}:?export this argument of tutti to the job}"`
  })
  const written = options.filter((option) => suitsScript(option.join(' ')) && !option.some((word) => word.includes(' ')))
  const [node, supervisor, home] = [process.execPath, supervisorPath, process.cwd()].map(shellWord)
  const lines = [
    '#!/bin/sh',
    ...written.map((option) => `#SBATCH ${option.join(' ')}`),
    '',
    `for path in ${node} ${supervisor} ${home}; do`,
    '  [ -e "$path" ] && continue',
    `  printf 'tutti: submit: node %s lacks %s (put Node, tutti and the working folder on a disk that all nodes share)\\n' "$(uname -n)" "$path" >&2`,
    '  exit 2',
    'done',
    `cd ${home} || exit 2`,
    '',
    '# The supervisor runs the command. Before the time limit, it lets the command save, and requeues the job.',
    `exec ${node} ${supervisor} slurm ${shellWord(resolve(dir))} \\`,
    `  ${words.join(' ')}`,
  ]
  const omitted = options.filter((option) => !written.includes(option)).map(([flag = '']) => /^(--[\w-]+|-.)/.exec(flag)?.[0] ?? flag)
  return { text: `${lines.join('\n')}\n`, secrets, omitted }
}
