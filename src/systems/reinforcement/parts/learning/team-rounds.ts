import type { Outcome, Site, Task } from '../../../../engine/roles/role.ts'
import type { OptionValues } from '../../../define.ts'
import { TablePlayers } from '../acting/table-players.ts'
import { environmentOf } from '../agent.ts'
import { allGoOn, epsilonSchedule, openTableExam, roundLength, type tableOptions, updateSeconds } from './table-rounds.ts'
import { TeamTable } from './team-table.ts'

/** Updates the tables after all players have acted. */
export type TeamUpdate = (team: TeamTable, players: TablePlayers) => void

/**
 * The role of a worker whose players learn tables. It plays games, and averages its tables with those of the other workers after each round.
 * @param isJoint - Learn a value for each combination of actions
 */
export function* playRounds(site: Site<unknown, OptionValues<typeof tableOptions>>, learn: TeamUpdate, isJoint = false): Task<Outcome> {
  const { options, worldSize, firstStep } = site
  const environment = yield* environmentOf(site.input)
  const team = new TeamTable(environment, site.resumed, isJoint)
  const exam = yield* openTableExam(site, environment, team)
  const random = site.rng(1, firstStep)
  const players = new TablePlayers(environment, team.states, random, exam)
  const epsilonAt = epsilonSchedule(site)
  const play = (taken: number, steps: number): void => {
    for (let step = 0; step < steps; step++) {
      team.choose(players, epsilonAt(taken + step * worldSize), random)
      players.step()
      learn(team, players)
    }
  }
  for (let taken = firstStep; yield* allGoOn(site, exam, taken);) {
    const steps = roundLength(site, taken, options.exchangeEvery)
    play(taken, steps)
    site.advance(steps * (options.stepMs / 1000 + players.count * updateSeconds))
    yield* team.average(site)
    taken += steps * worldSize
  }
  return { state: team.toState() }
}
