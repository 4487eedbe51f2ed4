/** Instructions that run between steps: counting, agreeing to stop or to save, evaluating and saving. */
import { flag, optional, word, wordOf } from './fields.ts'
import { type InstructionRule, nothing, type WorkingRank } from './rule.ts'

/** Counts the step, and reports it to the driver at a limited rate. At the end of a turn, it begins the next one. */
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

/** Decides whether to stop or to save: from the tail of the last sum, by a small all-reduce, or on each rank alone. */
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

/** Scores the model. The ranks share the rows. */
export interface Evaluate {
  readonly do: 'evaluate'
  /**
   * The parameters to score. `replica`: those that all ranks have. `average`: the mean over the ranks. `snapshot`: rank 0 only copies them,
   * and no rank waits. `snapshots`: all ranks score these copies. `learner`: the score of a statistic system. Any other value names a
   * declared array.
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

/**
 * Saves a checkpoint if `agree` decided so, or `always`. The Program determines its content: one replica, that of every rank, or the
 * parameter server.
 */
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
