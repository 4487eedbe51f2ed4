import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { rng } from '../../src/base/rng.ts'
import { upTo } from '../../src/base/up-to.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('two-sides')
const random = rng(1)
const ratings = upTo(900).map(() => [1 + random.integer(40), 1 + random.integer(150)])

/** All that a user sees of a model, with the letters removed from the names. */
async function outcomeWith(user: string, film: string, header: string, ...flags: string[]) {
  const at = (name: string): string => join(folder, `${user}${flags.length}-${name}`)
  function write(name: string, lines: readonly string[]): string {
    writeFileSync(at(name), lines.join('\n'))
    return at(name)
  }
  const edges = (name: string, some: number[][]) => write(name, [header, ...some.map(([a, b]) => `${user}${a},${film}${b}`)])
  const [earlier, later] = [edges('earlier.csv', ratings.slice(0, 800)), edges('later.csv', ratings.slice(800))]
  await tutti('fit', earlier, '--task', 'links', '--estimator', 'logistic-regression', '--workers', '1', '--out', at('run'), ...flags)
  const scores = await tutti('evaluate', at('run'), later, '--out', at('scores'))
  const pairs = await tutti('predict', at('run'), later)
  const best = await tutti('predict', at('run'), write('users.csv', [`${user}7`]), '--top', '3')
  const plain = ({ stdout }: { stdout: string }) => stdout.replaceAll(/\b[um](?=\d)/g, '').split('\n')
  return { area: /ROC AUC +([\d.]+)/.exec(scores.stdout)![1], pairs: plain(pairs), best: plain(best) }
}

it('gives numbered users and films the results of distinct names', async () => {
  const named = await outcomeWith('u', 'm', 'userId,movieId')
  expect(named.best).toContainEqual(expect.stringMatching(/^7,\d+,0\./))
  expect(await outcomeWith('', '', 'userId,movieId')).toEqual(named)
  expect(await outcomeWith('', '', 'a,b', '--sides', '2')).toMatchObject({ area: named.area })
})
