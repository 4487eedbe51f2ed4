import { u } from '../../base/rng.ts'
import type { Dataset } from '../dataset.ts'
import { makeDataset } from '../make-dataset.ts'
import type { Corpus } from './corpus.ts'
import { readLines, unreadableLine } from './read-content.ts'

const splitStream = 9
const testShare = 0.1

interface Rating {
  readonly user: number
  readonly film: number
  readonly stars: number
}

/**
 * Film ratings. A row is a user and a film, each numbered from 0 in the order of their ids. The target is the number of stars. Rating i of
 * the file is a test row if u(0, 9, i, 0) < 0.1.
 * @see F. M. Harper, J. A. Konstan, The MovieLens datasets: history and context, ACM TiiS 5(4), 2015
 */
export const movielens: Corpus = {
  options: [],
  async read(name, [path], _options, context) {
    const lines = await readLines(path, context)
    const ratings = lines.slice(1).map((line, i) => parse(path, line, i + 2))
    const users = ranks(ratings.map(({ user }) => user))
    const films = ranks(ratings.map(({ film }) => film))
    const isTest = ratings.map((_, i) => u(0, splitStream, i, 0) < testShare)
    const part = (own: string, wanted: boolean): Dataset => {
      const some = ratings.filter((_, i) => isTest[i] === wanted)
      const values = new Int32Array(2 * some.length)
      for (const [row, { user, film }] of some.entries()) values.set([users.get(user)!, films.get(film)!], 2 * row)
      return makeDataset({
        name: own,
        features: { dtype: 'int32', shape: [some.length, 2], values },
        target: { dtype: 'float32', shape: [some.length], values: Float32Array.from(some, ({ stars }) => stars) },
        featureNames: ['user', 'film'],
        categories: [users, films].map((ids) => [...ids.keys()].map(String)),
      })
    }
    return { train: part(name, false), test: part(`${name} test`, true) }
  },
}

function parse(path: string, line: string, number: number): Rating {
  const [user, film, stars] = line.split(',').map(Number)
  if (Number.isInteger(user) && Number.isInteger(film) && Number.isFinite(stars)) return { user, film, stars }
  throw unreadableLine('movielens', path, number, 'userId,movieId,rating,timestamp', line)
}

/** Numbers the distinct ids from 0, in ascending order. */
function ranks(ids: readonly number[]): ReadonlyMap<number, number> {
  return new Map([...new Set(ids)].sort((a, b) => a - b).map((id, rank) => [id, rank]))
}
