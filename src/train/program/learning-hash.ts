import { createHash } from 'node:crypto'
import { ruleOf } from './instructions/table.ts'
import type { Instruction, Program } from './program.ts'

/**
 * Fingerprint of what a Program learns, which a run that goes on from a checkpoint must share with the run that wrote it. Left out is what may change in
 * between: how long the run is, when it is scored or saved, over how many ranks and shards it is spread, and how gradients are summed over them.
 */
export function learningHash({ body, store, divisor, learns, ownParameters = [] }: Program): string {
  const learned = JSON.stringify({ body: learns === 'serial' ? serial : learning(body), admission: store?.admission, divisor })
  const own = ownParameters.map(({ name, shape }) => `${name} ${shape.join('×')}`)
  return createHash('sha256').update(learned).update(own.join()).digest('hex')
}

/** What {@link learning} says of one process. */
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
