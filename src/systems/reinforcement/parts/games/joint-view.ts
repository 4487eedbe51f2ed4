import { type AnyEnvironmentSpec, widthOf } from '../environment.ts'
import { type BatchedSpec, type EnvironmentBatch, openEnvironments } from '../environment-batch.ts'

/** A game as a central critic sees it: a player's row has its own observation, and then those of the following players, in a circle. */
export function withJointView(game: AnyEnvironmentSpec): BatchedSpec {
  const { players = 1 } = game
  return {
    ...game,
    observation: [players * widthOf(game)],
    open: (count, random) => jointView(openEnvironments(game, count, random), players),
  }
}

/** The view shares all arrays with the games, except the observations. */
function jointView(games: EnvironmentBatch, players: number): EnvironmentBatch {
  const width = games.observations.length / games.count
  const observations = new Float32Array(players * games.observations.length)
  const rows = Array.from({ length: games.count }, (_, row) => games.observations.subarray(row * width, (row + 1) * width))

  function join(): void {
    for (let row = 0; row < rows.length; row++)
      for (let i = 0; i < players; i++) observations.set(rows[row - (row % players) + ((row + i) % players)], (row * players + i) * width)
  }

  join()
  return {
    ...games,
    observations,
    step() {
      games.step()
      join()
    },
    restart(random) {
      games.restart(random)
      join()
    },
  }
}
