import { expect, it } from 'vitest'
import type { Description, Selection } from '../shared/selection.ts'
import { agreeOn } from './agree.ts'
import { requireTaskOf } from './require-task.ts'

const sitesOf = (all: Omit<Description, 'leastCount'>[]) => new Map(all.map((each, at) => ['abcd'[at]!, { ...each, leastCount: 10 }]))
const withNames = (...lists: string[]) => sitesOf(lists.map((names) => ({ columns: names.split(' ').map((name) => ({ name })) })))

it('matches names in any case', () => {
  const agreed = agreeOn(withNames('age COST', 'cost AGE'), { target: 'cost' })
  expect(agreed).toMatchObject({ columns: [{ name: 'age' }], target: { name: 'cost' } })
})

it('lists all other differences, with the likely partners', () => {
  expect(() => agreeOn(withNames('age chol x', 'age chol x', 'age_years cholesterol x'), {})).toThrow(
    /^site c does not offer the columns age \(perhaps age_years there\) and chol \(perhaps cholesterol there\); .*the rule rename/,
  )
})

it('refuses different units', () => {
  const withUnits = (...units: (string | undefined)[]) => sitesOf(units.map((unit) => ({ columns: [{ name: 'weight', unit }] })))
  expect(() => agreeOn(withUnits('kg', undefined, 'lb'), {})).toThrow('site c has lb in the column weight, but a has kg')
  expect(agreeOn(withUnits('kg', undefined, 'kg'), {}).columns).toEqual([{ name: 'weight' }])
})

it('refuses to ignore a misspelt column, and notes one that no site offers', () => {
  expect(() => agreeOn(withNames('age', 'age'), { ignore: ['aeg'] })).toThrow('did you mean age?')
  expect(agreeOn(withNames('age', 'age'), { ignore: ['patient'] }).doubts.join()).toContain("no site offers the column 'patient'")
})

it.each([
  [['0 1', '1 2', '0 1'], /^site b has 1, 2 in the target y, but sites a and c have 0, 1, which makes 3 classes/],
  [['0 1', '0 1', '-1 1', '-1 1'], /^sites c and d have -1, 1/],
  [['0 1', '0 1', '2'], /^site c has 2/],
  [['no y yes', 'no yes'], /are learned as separate classes/],
  [['0 1 2', '0 1', '1'], /^$/],
  [['no yes', 'NO YES'], /^$/],
])('judges the classes %j', (lists, doubt) => {
  const sites = sitesOf(lists.map((classes) => ({ columns: [{ name: 'x' }, { name: 'y' }], classes: classes.split(' ') })))
  expect(agreeOn(sites, { target: 'y' }).doubts.join()).toMatch(doubt)
})

it.each([
  [['female male other', 'f m other'], /^site b has f, m, other in the column x, but site a has female/],
  [['female male', 'female male', 'f m', 'f m'], /^sites c and d have f, m/],
  [['a b c', 'A B D'], /^$/],
])('judges the categories %j', (lists, doubt) => {
  const sites = sitesOf(lists.map((words) => ({ columns: [{ name: 'x', words: words.split(' ') }] })))
  expect(agreeOn(sites, {}).doubts.join()).toMatch(doubt)
})

it('advises texts for a private target with the range [0, 1]', () => {
  const sites = sitesOf([{ columns: [{ name: 'x' }, { name: 'y', range: [0, 1] }] }])
  const { target, doubts } = agreeOn(sites, { target: 'y', epsilon: 1 })
  expect(doubts.join()).toContain('["0", "1"]')
  expect(() => agreeOn(sites, { target: 'y', epsilon: 1, task: 'classes' })).toThrow('["0", "1"]')
  expect(() => requireTaskOf('logistic-regression', { target, epsilon: 1 } as Selection)).toThrow(/expected mlp \(.*\["0", "1"\]/)
})
