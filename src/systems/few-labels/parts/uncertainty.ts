import { highestAt } from '../../shared/highest-class.ts'

/** The ways in which active learning ranks rows. */
export const strategies = ['margin', 'least-confidence', 'entropy', 'committee', 'random'] as const

/** The name of a way to rank rows for labelling. */
export type Strategy = (typeof strategies)[number]

/** The prediction for a row, and how useful its label would be. */
export interface Doubt {
  /** The likeliest class, and its probability. A committee averages the probabilities of its members. */
  readonly guess: number
  readonly certainty: number
  /** The row with the highest value is labelled first. */
  readonly usefulness: number
}

/** @param members - The probabilities `[rows, classes]` of each model. Only a committee has several. */
export function doubtOf(strategy: Strategy, members: readonly Float64Array[], row: number, classes: number): Doubt {
  const p = new Array<number>(classes).fill(0)
  const votes = new Array<number>(classes).fill(0)
  for (const all of members) {
    for (let c = 0; c < classes; c++) p[c] += all[row * classes + c] / members.length
    votes[highestAt(all, row * classes, classes)]++
  }
  const certainty = Math.max(...p)
  const guess = p.indexOf(certainty)
  return { guess, certainty, usefulness: usefulnessOf(strategy, p, guess, votes) }
}

function usefulnessOf(strategy: Strategy, p: readonly number[], guess: number, votes: readonly number[]): number {
  switch (strategy) {
    case 'margin':
      return p.reduce((second, each, c) => (c === guess ? second : Math.max(second, each)), 0) - p[guess]
    case 'least-confidence':
      return 1 - p[guess]
    case 'entropy':
      return entropyOf(p)
    case 'committee':
      // The votes are sorted, so that equal disagreements get exactly equal values.
      return entropyOf(votes.toSorted((a, b) => a - b))
    case 'random':
      return 0
  }
}

function entropyOf(amounts: readonly number[]): number {
  const total = amounts.reduce((sum, each) => sum + each, 0)
  return amounts.reduce((sum, each) => (each > 0 ? sum - (each / total) * Math.log(each / total) : sum), 0)
}
