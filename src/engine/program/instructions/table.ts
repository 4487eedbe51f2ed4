import { clip, combine, update, weigh } from './algebra.ts'
import { batch, gradients, run } from './batches.ts'
import { agree, checkpoint, evaluate, report } from './control.ts'
import { allGather, allReduce, barrier, broadcast, join, recv, reduceScatter, send, shift } from './exchanges.ts'
import { deal } from './deal.ts'
import type { InstructionRule, ShortForm } from './rule.ts'
import { write } from './replays.ts'
import { pull, push, retire } from './stores.ts'
import { arrangeRows, fetchRows, giveRows, noteRows } from './tables.ts'

/** All instructions by name. To add one, write its type and its rule, and list it here. */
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
export interface Call {
  readonly do: 'call'
  readonly method: 'localStat' | 'nextState'
  readonly stage: 'setup' | 'body' | 'drain'
}

/** The names of the instructions, and the instruction type for a name. */
export type InstructionKind = keyof Rules | Call['do']
export type InstructionOf<K extends InstructionKind> = K extends keyof Rules ? RuledBy<Rules[K]> : Call
type RuledBy<R> = R extends { perform(instruction: infer I, rank: never): unknown } ? I : R extends ShortForm<infer I> ? I : never

/** An instruction that is not a loop. */
export type BasicInstruction = { readonly [K in InstructionKind]: InstructionOf<K> }[InstructionKind]

/** The rule of an instruction. The instruction was validated before the start. */
export function ruleOf({ do: kind }: BasicInstruction): InstructionRule<BasicInstruction, unknown> & Partial<ShortForm<BasicInstruction>> {
  return instructions[kind as keyof Rules] as unknown as InstructionRule<BasicInstruction, unknown>
}
