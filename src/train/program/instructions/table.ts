import { clip, combine, update, weigh } from './algebra.ts'
import { batch, gradients, run } from './batches.ts'
import { agree, checkpoint, evaluate, report } from './control.ts'
import { allGather, allReduce, barrier, broadcast, join, recv, reduceScatter, send } from './exchanges.ts'
import { deal } from './deal.ts'
import type { InstructionRule, ShortForm } from './rule.ts'
import { write } from './replays.ts'
import { shift } from './shift.ts'
import { pull, push, retire } from './stores.ts'
import { arrangeRows, fetchRows, giveRows, noteRows } from './tables.ts'

/** Every instruction by its name. A new one is its type, its rule beside it, and a row here. */
export const instructions = {
  batch,
  run,
  gradients,
  combine,
  weigh,
  clip,
  update,
  broadcast,
  allReduce,
  allGather,
  reduceScatter,
  join,
  send,
  recv,
  write,
  shift,
  fetchRows,
  giveRows,
  noteRows,
  arrangeRows,
  push,
  pull,
  retire,
  deal,
  agree,
  report,
  evaluate,
  checkpoint,
  barrier,
}

type Rules = typeof instructions

/** A call of a learner in the result of `statisticProgram`. It has no rule, because `systems/statistic-role.ts` executes such Programs. */
interface Call {
  readonly do: 'call'
  readonly method: 'localStat' | 'nextState'
  readonly stage: 'setup' | 'body' | 'drain'
}

/** What an instruction is called, and the instruction of that name. */
export type InstructionKind = keyof Rules | Call['do']
export type InstructionOf<K extends InstructionKind> = K extends keyof Rules ? RuledBy<Rules[K]> : Call
type RuledBy<R> = R extends { perform(instruction: infer I, rank: never): unknown } ? I : R extends ShortForm<infer I> ? I : never

/** One thing that a rank does: everything but a loop. */
export type BasicInstruction = { readonly [K in InstructionKind]: InstructionOf<K> }[InstructionKind]

/** The rule of an instruction, for any rank: which instructions a rank knows was checked before the start. */
export function ruleOf({ do: kind }: BasicInstruction): InstructionRule<BasicInstruction, unknown> & Partial<ShortForm<BasicInstruction>> {
  return instructions[kind as keyof Rules] as unknown as InstructionRule<BasicInstruction, unknown>
}
