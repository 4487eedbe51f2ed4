import { expect, it } from 'vitest'
import type { U8 } from '../../../../base/memory/dtype.ts'
import { SeenStates, TeamTable } from './team-table.ts'

const game = { id: 'game', players: 2, observation: [3], actions: 2 }

it('numbers observations in order, up to a limit', () => {
  const states = new SeenStates(game, 1000)
  const observations = Array.from({ length: 1001 }, (_, at) => Float32Array.of((at % 201) - 100, Math.floor(at / 201), 0))
  for (const _ of [1, 2]) expect(observations.slice(0, 1000).map((each) => states.stateOf(each))).toEqual([...Array(1000).keys()])
  expect(states.find(observations[1000])).toBe(-1)
  expect(() => states.stateOf(observations[1000])).toThrow('too many different observations for a table — expected at most 1000')
})

it('averages by visits, although the workers number their states differently', () => {
  const [x, y] = [Float32Array.of(5, 1, 0), Float32Array.of(5, 0, 1)]
  const teams = [new TeamTable(game, undefined), new TeamTable(game, undefined)]
  const update = ({ states, table, visits }: TeamTable, observation: Float32Array, value: number, times: number): void => {
    const pair = 2 * states.stateOf(observation)
    table.values[pair] = value
    for (let time = 0; time < times; time++) visits.note(pair)
  }
  update(teams[0], x, 1, 3)
  update(teams[1], y, 7, 1)
  update(teams[1], x, 5, 1)
  const sent: U8[] = []
  function* gather(bytes: Uint8Array) {
    sent.push(new Uint8Array(bytes))
    yield Promise.resolve()
    return sent
  }
  const tasks = teams.map((team) => team.average({ worldSize: 2, gather }))
  for (const task of [...tasks, ...tasks]) task.next()
  const scores = (team: TeamTable) =>
    [x, y].map((observation) => {
      const into = new Float32Array(2)
      team.score(observation, into)
      return [...into]
    })
  for (const team of [...teams, new TeamTable(game, teams[1].toState())]) expect(scores(team).map(String)).toEqual(['2,0', '7,0'])
})
