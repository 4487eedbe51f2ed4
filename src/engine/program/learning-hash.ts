import { sha256Of } from '../job/sha256.ts'
import { ruleOf } from './instructions/table.ts'
import type { Instruction, Program } from './program.ts'

/**
 * The fingerprint of a Program's learning algorithm. A run can resume only from a checkpoint with the same fingerprint. It leaves out what
 * may change: the number of steps, when to evaluate or save, the number of ranks and shards, and how gradients are summed.
 */
export function learningHash({ body, store, divisor, learns, ownParameters = [] }: Program): string {
  const learned = JSON.stringify({ body: learns === 'serial' ? serial : learning(body), admission: store?.admission, divisor })
  const own = ownParameters.map(({ name, shape }) => `${name} ${shape.join('×')}`)
  return sha256Of(learned + own.join())
}

/** The result of {@link learning} for a single worker. */
const serial = [{ loop: 'repeat', inner: [{ do: 'batch' }, 'gradients', { do: 'update' }] }]

function learning(body: readonly Instruction[]): unknown[] {
  return body.flatMap((instruction): unknown[] => {
    if ('loop' in instruction) {
      const inner = learning(instruction.body)
      if (inner.length === 0) return []
      return [instruction.loop === 'every' ? { period: instruction.period, inner } : { loop: instruction.loop, inner }]
    }
    const learned = instruction.do === 'call' ? undefined : ruleOf(instruction).learned
    const said = learned === undefined ? instruction : learned(instruction)
    return said === undefined ? [] : [said]
  })
}
