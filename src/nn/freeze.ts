import { ConfigError } from '../base/errors.ts'
import { parameterPrefix } from './graph/graph.ts'
import { type Kind, requireKind } from '../base/option-checks.ts'
import { type InputShapes, Model } from './model.ts'

/**
 * Returns a copy of the model in which training does not change the matching parameters. A batch norm with frozen running statistics uses
 * them during training, too.
 * @param pattern - One or more parameter names, in which `*` matches any characters: `features.*`
 * @throws {ConfigError} CONFIG if a pattern matches no parameter
 */
export function freeze<I extends InputShapes>(model: Model<I>, pattern: string | readonly string[]): Model<I> {
  const patterns = typeof pattern === 'string' ? [pattern] : pattern
  requireKind('freeze', 'pattern', patternKind, patterns)
  const fits = patterns.map((each) => {
    const fit = matcherOf(each)
    if (model.parameters.some(({ name }) => fit(name))) return fit
    const names = model.parameters.map(({ name }) => name)
    const beginning = names.some((name) => name.startsWith(`${each}.`))
    const hint = beginning ? `did you mean ${each}.*?` : '* matches any characters'
    const some = names.length > 8 ? `${names.slice(0, 8).join(', ')}, …` : names.join(', ')
    throw new ConfigError(`freeze: unknown parameter ${each} — expected one of ${some} (${hint})`)
  })
  const fitting = (name: string): boolean => fits.some((fit) => fit(name))
  // A batch norm needs both its mean and its variance, so freezing one freezes both.
  const twins = model.graph.nodes.flatMap(({ op, inputs }) =>
    op === 'batchNorm' ? [inputs.slice(3, 5).map((id) => id.slice(parameterPrefix.length))] : [],
  )
  const isFrozen = (name: string): boolean => fitting(name) || twins.some((pair) => pair.includes(name) && pair.some(fitting))
  const parameters = model.parameters.map((spec) => (isFrozen(spec.name) ? { ...spec, update: 'nothing' as const } : spec))
  return new Model({ ...model.toJSON(), inputs: model.inputs, parameters })
}

const patternKind: Kind = {
  expected: 'a name or an array of names, such as features.*',
  fits: (value) => Array.isArray(value) && value.length > 0 && value.every((each) => typeof each === 'string'),
}

/** Returns a function that tests whether a name matches `pattern`. */
export function matcherOf(pattern: string): (name: string) => boolean {
  const parts = pattern.split('*').map((part) => part.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&'))
  const expression = new RegExp(`^${parts.join('.*')}$`)
  return (name) => expression.test(name)
}
