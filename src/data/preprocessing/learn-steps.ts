/** Fits steps that treat each column separately. */
import type { CrossFitted, TargetRule } from './cross-fitting.ts'
import type { GivenTarget } from './fit-target.ts'
import type { Learning, Summary } from './passes/pass.ts'
import { joinSpreads, type Spread } from './passes/spread.ts'
import { readSource, type Request, type Source } from './passes/summarise.ts'
import { hidesRare, type Personal, isTargetRule, type LearnedColumn, type Rule, type Step } from './rule.ts'
import type { Table } from './table.ts'

/** The results of cross-fitted first steps on the columns of one table, which several transformers may share. */
export type CrossFits = Map<string, CrossFitted<unknown>>

/** The rows of a fit. */
export interface Fitting {
  readonly table: Table
  readonly target: GivenTarget
  readonly isLarge: boolean
  readonly known?: CrossFits | undefined
  personalIn(column: number): Personal
}

/** A generator that yields its requests for each pass over the rows, and gets their summaries. */
export type Asking<Result> = Generator<readonly Request[], Result, readonly Summary[][]>

/** Runs several generators side by side, so that they share each pass. */
export function* together<Result>(all: readonly Asking<Result>[]): Asking<Result[]> {
  const states = all.map((asking) => asking.next())
  while (states.some(({ done }) => !done)) {
    const summaries = yield states.flatMap((state) => (state.done ? [] : state.value))
    let first = 0
    for (const [at, state] of states.entries()) {
      if (state.done) continue
      states[at] = all[at].next(summaries.slice(first, first + state.value.length))
      first += state.value.length
    }
  }
  return states.map(({ value }) => value as Result)
}

/** A source, and the spread of each of its output columns if that is known without a pass. */
interface Known {
  readonly source: Source
  readonly spreads: readonly (Spread | undefined)[]
}

/** Fits steps to the output columns of some sources, and returns the fitted steps. */
export function* learnSteps(fitting: Fitting, sources: readonly Source[], steps: readonly Step[]): Asking<Step[]> {
  const { table, isLarge } = fitting
  const fitted: Step[] = []
  let all = sources.map((source): Known => ({ source, spreads: [] }))
  for (const step of steps) {
    const learn = learnerOf(fitting, step)
    const inputs = all.map(({ source }) => readSource(table, source, 0, 0))
    const shared = { rows: table.rows, isLarge, numColumns: inputs.flat().length }
    const askings = all.map(({ source, spreads }, i) => {
      const whole = (at: number) => readSource(table, source, 0, table.rows)[at]
      const personal = source.steps.length === 0 && hidesRare(step) ? fitting.personalIn(source.columns[0]) : undefined
      const learnings = inputs[i].map((column, at) =>
        learn({ ...column, ...shared, personal, whole: () => whole(at) }, source, spreads[at]),
      )
      return learnSource(source, step, learnings)
    })
    all = yield* together(askings)
    const each = all.map(({ source }) => source.steps.at(-1)!)
    const training = isTargetRule(step.rule) && { training: each.flatMap((own) => own.training!) }
    fitted.push({ ...step, facts: each.flatMap(({ facts }) => facts!), ...training })
  }
  return fitted
}

type Learned = Partial<CrossFitted<unknown>>

function* learnSource(source: Source, step: Step, learnings: readonly Learning<Learned>[]): Asking<Known> {
  const states = learnings.map((learning) => learning.next())
  while (states.some(({ done }) => !done)) {
    const passes = states.flatMap((state, at) => (state.done ? [] : [{ at, pass: state.value }]))
    const [summaries] = yield [{ ...source, passes }]
    for (const [i, { at }] of passes.entries()) states[at] = learnings[at].next(summaries[i])
  }
  const learned = states.map(({ value }) => value as Learned)
  const training = isTargetRule(step.rule) && { training: learned.map((own) => own.training!) }
  return {
    source: { columns: source.columns, steps: [...source.steps, { ...step, facts: learned.map(({ fact }) => fact), ...training }] },
    spreads: learned.every(({ spreads }) => spreads) ? learned.flatMap(({ spreads }) => spreads!) : [],
  }
}

/** Returns a function that starts to fit a step to its next column. */
function learnerOf({ target, known }: Fitting, step: Step): (column: LearnedColumn, source: Source, spread?: Spread) => Learning<Learned> {
  const { rule, options } = step
  let place = 0
  if (!isTargetRule(rule)) return (column, _, spread) => learnColumn(step, column, place++, spread)
  let crossFit: ReturnType<TargetRule['crossFit']> | undefined
  return function* (column, { columns, steps }) {
    const [shared, key] = [steps.length === 0 ? known : undefined, JSON.stringify([columns, rule.kind, options])]
    if (shared?.has(key)) return shared.get(key)!
    crossFit ??= rule.crossFit(target, options)
    const crossed = yield* crossFit(column)
    shared?.set(key, crossed)
    return crossed
  }
}

/** Asks for the spread of a column at most once. It also tells the spread after imputing, so a scaler then needs no pass. */
function* learnColumn({ rule, options }: Step, column: LearnedColumn, place: number, known: Spread | undefined): Learning<Learned> {
  const learning = (rule as Rule).learn(column, options, place)
  let spread = known
  let state = learning.next()
  while (!state.done) {
    const pass = state.value
    if (pass.kind === 'spread') spread ??= (yield pass) as Spread
    state = learning.next(pass.kind === 'spread' ? spread! : yield pass)
  }
  const fact = state.value
  const filler = rule.scaling?.(fact, options)?.filler
  if (!spread || filler === undefined) return { fact }
  return { fact, spreads: [joinSpreads(spread, { count: column.rows - spread.count, mean: filler, squares: 0 })] }
}
