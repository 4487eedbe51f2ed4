/** A custom system with roles, which moves a point towards the goal in its input. Its id is that of the stored run. */
import { defineInput, defineRoleSystem, option } from 'tutti/systems'

export default defineRoleSystem({
  id: 'with-extra',
  title: 'Moves a point towards a goal',
  module: import.meta.url,
  options: { rate: option.number({ default: 0.001, min: 0, doc: 'fraction of the distance per step' }) },
  input: defineInput<{ readonly start: Float64Array; readonly goal: { readonly at: readonly number[] } }>(),
  metric: { name: 'distance', better: 'lower' },
  rows: 'none',
  roles: {
    *site(site) {
      const { rate } = site.options
      const { start, goal } = site.input
      const point = Float64Array.from(site.resumed?.['point']?.values ?? start)
      const state = () => ({ point: { shape: [point.length], values: point } })
      for (let step = site.firstStep; step < site.maxSteps; step++) {
        for (const [j, value] of point.entries()) point[j] = value + rate * (goal.at[j]! - value)
        const distance = (yield* site.sumOf(Math.abs(goal.at[0]! - point[0]!))) / site.worldSize
        if (!(yield* site.step(distance, state))) break
      }
      return { state: state() }
    },
  },
})
