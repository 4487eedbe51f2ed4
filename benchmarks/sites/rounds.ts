/** Measures the rounds of a federated run from outside: the processor time of all its processes, and the bytes on its line. */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { freePort } from '../../dist/sites/local-group.js'
import { startRelay } from '../../tests/sites/relay.ts'

/** The cost of one round, and the accuracy after the last one. */
export interface Round {
  readonly cpuMs: number
  readonly wallMs: number
  readonly bytes: number
  readonly accuracy: number
}

/** Rounds up to this one are not measured, because they include the start. */
const warmRounds = 2

/** A process and all its descendants, with their processor time and that of their ended children. Linux counts in hundredths of a second. */
function treeOf(root: number): { pid: number; cpuMs: number }[] {
  const all = readdirSync('/proc').flatMap((name) => {
    try {
      const fields = readFileSync(`/proc/${Number(name)}/stat`, 'utf8')
        .split(') ')
        .at(-1)!
        .split(' ')
        .map(Number)
      return { pid: Number(name), parent: fields[1]!, cpuMs: 10 * fields.slice(11, 15).reduce((a, b) => a + b) }
    } catch {
      return []
    }
  })
  const tree = all.filter(({ pid }) => pid === root)
  for (const { pid } of tree) tree.push(...all.filter(({ parent }) => parent === pid))
  return tree
}

/** @param command - Gets the job as its last argument, and prints `{ round }` after each round and `{ accuracy }` at the end */
export async function measureRounds(command: readonly string[], job: { readonly rounds: number }): Promise<Round> {
  const port = await freePort()
  using relay = await startRelay(port)
  const child = spawn(command[0]!, [...command.slice(1), JSON.stringify({ ...job, port, relayPort: relay.port })])
  let errors = ''
  child.stderr.on('data', (text) => (errors = `${errors}${text}`.slice(-2000)))
  const marks: (Omit<Round, 'accuracy'> & { round: number })[] = []
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      const { round, accuracy } = JSON.parse(line)
      if (round === job.rounds || (round >= warmRounds && marks.length === 0)) {
        const cpuMs = treeOf(child.pid!).reduce((sum, each) => sum + each.cpuMs, 0)
        marks.push({ round, cpuMs, wallMs: performance.now(), bytes: relay.bytes })
      }
      if (accuracy === undefined) continue
      const [first, last] = marks as [(typeof marks)[0], (typeof marks)[0]]
      const each = (name: keyof typeof first): number => (last[name] - first[name]) / (last.round - first.round)
      return { cpuMs: each('cpuMs'), wallMs: each('wallMs'), bytes: each('bytes'), accuracy }
    }
    throw new Error(`sites: ${command.join(' ')} has failed: ${errors}`)
  } finally {
    spawn('kill', ['-KILL', ...treeOf(child.pid!).map(({ pid }) => String(pid))])
  }
}
