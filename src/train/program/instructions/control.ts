/** What ranks do between their steps: they count them, agree to stop or to save, score and save. */
import { flag, optional, word, wordOf } from './fields.ts'
import { type InstructionRule, nothing, type WorkingRank } from './rule.ts'

/** Counts the step, its samples and times; throttled to the driver. */
export interface Report {
  readonly do: 'report'
}

export const report: InstructionRule<Report, WorkingRank> = {
  fields: {},
  activity: 'other',
  learned: nothing,
  perform: (_, rank) => rank.report(),
  simulated: (_, rank) => rank.report(),
}

/** Ranks learn whether to stop or to save: from the tail of what was summed, by a small exchange of its own, or each alone. */
export interface Agree {
  readonly do: 'agree'
  readonly by: 'tail' | 'exchange' | 'alone'
}

export const agree: InstructionRule<Agree, WorkingRank> = {
  fields: { by: word('tail', 'exchange', 'alone') },
  activity: 'exchange',
  learned: nothing,
  perform: ({ by }, rank) => rank.agree(by),
  checked: (instruction, rank) => rank.agree(instruction),
  *simulated({ by }, rank) {
    if (by === 'exchange') yield rank.exchanges.agreeOn(rank.wishes)
  },
}

/** Scores the model, rows shared out over the ranks. */
export interface Evaluate {
  readonly do: 'evaluate'
  /**
   * `replica`: this rank's parameters, which all ranks share; `average`: of the averaged parameters; `snapshot`: rank 0 only copies, nobody waits;
   * `snapshots`: all ranks score the copies; `learner`: what a classical learner reports; or an array that the Program declares.
   */
  readonly of: 'replica' | 'average' | 'snapshot' | 'snapshots' | 'learner' | (string & {})
}

export const evaluate: InstructionRule<Evaluate, WorkingRank> = {
  fields: { of: wordOf(({ own }) => ['replica', 'average', 'snapshot', 'snapshots', ...own]) },
  activity: 'other',
  learned: nothing,
  perform: ({ of }, rank) => rank.evaluate(of),
  checked: ({ of }, rank) => (of === 'snapshot' ? undefined : rank.meet(`evaluate ${of}`)),
}

/** Saves, if `agree` said so or `always`. What is saved follows from the Program: one replica, every rank's, or the store. */
export interface Checkpoint {
  readonly do: 'checkpoint'
  readonly always?: boolean
}

export const checkpoint: InstructionRule<Checkpoint, WorkingRank> = {
  fields: { always: optional(flag) },
  activity: 'other',
  learned: nothing,
  perform: ({ always }, rank) => rank.checkpoint(always === true),
  checked: (_, rank) => (rank.savesTogether ? rank.meet('checkpoint') : undefined),
}
