/** The kernel SVMs of `svm-ke`: mappers train local SVMs, and reducers combine their support vectors. */
import { mapReduceJob } from '../../../engine/map-reduce/job.ts'
import { mapReduce } from '../../../engine/map-reduce/map-reduce.ts'
import { defineRecord, type RecordOf } from '../../../engine/roles/records.ts'
import type { State, Task } from '../../../engine/roles/role.ts'
import { interceptsIn, kernelSpaceOf, type Machine, type MachineSite, solveAlone } from './machine.ts'
import { learnedMachines } from './machines.ts'
import { blocksOf, placesOf, someOf, svmRowsOf } from './svm-rows.ts'

/** The support vectors of the SVM with this number. `places` are their positions in the table of all coefficients. */
const support = { number: 'int32', places: 'int32[]', coef: 'float64[]' } as const
/** `unfinished` is 1 if the solver did not converge, and `open` is 1 if the SVM needs another job. */
const solution = { ...support, intercept: 'float64', objective: 'float64', unfinished: 'int32', open: 'int32' } as const
const solutions = defineRecord('solutions', solution)

/** An SVM is solved when a job lowers its objective by less than this fraction. */
const leastGain = 1e-7

/** Repeats the job until no SVM improves. Only the result of rank 0 has the model. */
export function* combineLocalMachines(site: MachineSite, splits: number): Task<State> {
  const space = kernelSpaceOf(site)
  const interceptOf = interceptsIn(space)
  const svms = svmRowsOf(site)
  const blocks = svms.map((svm) => blocksOf(site, svm, splits))

  /** Trains an SVM on its support vectors and further rows, starting from its multipliers. */
  const retrain = ({ number, places, coef }: RecordOf<typeof support>, further: Iterable<number>): Machine => {
    const chosen = new Set([...places, ...further])
    const rows = someOf(svms[number], (at) => chosen.has(svms[number].places[at]))
    const known = new Map(Array.from(places, (place, at) => [place, coef[at]]))
    const start = Float64Array.from(rows.places, (place) => known.get(place) ?? 0)
    return solveAlone(site, rows, space, start)
  }

  const job = mapReduceJob({
    name: 'svm-ke',
    broadcast: { open: [support] },
    pair: { key: 'int32', places: 'int32[]' },
    output: solution,
    map: (split, { open }) => open.map((svm, key) => ({ key, places: candidatesOf(retrain(svm, blocks[svm.number][split].places)) })),
    reduce(key, parts, { open }) {
      const candidates = parts.flatMap(({ places }) => [...places])
      const machine = retrain(open[key], candidates)
      const { coef, objective, isUnfinished } = machine.smo
      const vectors = { places: machine.places.filter((_, at) => coef[at] !== 0), coef: coef.filter((each) => each !== 0) }
      return { ...vectors, number: machine.number, intercept: interceptOf(machine), objective, unfinished: Number(isUnfinished), open: 1 }
    },
  })

  // Only the master has the SVMs.
  const empty = { places: new Int32Array(), coef: new Float64Array(), intercept: 0, objective: 0, unfinished: 0, open: 1 }
  const all = site.resumed ? solutions.fromState(site.resumed) : site.rank > 0 ? [] : svms.map(({ number }) => ({ ...empty, number }))
  const unsolved = () => all.filter((svm) => svm.open)
  for (let goesOn = site.firstStep < site.maxSteps; goesOn;) {
    const results = yield* mapReduce(site, [job], (master) => master.run(job, { splits, broadcast: { open: unsolved() } }))
    for (const svm of results?.values() ?? [])
      all[svm.number] = { ...svm, open: Number(svm.objective < (1 + leastGain) * all[svm.number].objective) }
    site.endIf((yield* site.sumOf(unsolved().length)) === 0)
    const objective = all.reduce((sum, svm) => sum + svm.objective, 0)
    goesOn = yield* site.step(objective, () => solutions.toState(all))
  }

  const coef = new Float64Array(placesOf(site))
  for (const svm of all) for (const [at, place] of svm.places.entries()) coef[place] = svm.coef[at]
  const intercepts = Float64Array.from(all, (svm) => svm.intercept)
  return learnedMachines(site, space, { coef, intercepts, unfinished: all.filter((svm) => svm.open || svm.unfinished).length })
}

/**
 * The places of the support vectors, and of the next row of each class. If all multipliers are at their bounds, only those two rows limit
 * the intercept, and the splits could otherwise be optimal with different intercepts.
 */
function candidatesOf({ places, smo: { coef, errors, problem } }: Machine): Int32Array {
  const next = [-1, 1].map((sign) => {
    const others = [...coef.keys()].filter((at) => coef[at] === 0 && problem.target[at] === sign)
    return others.reduce((best, at) => (sign * errors[at] > sign * errors[best] ? at : best), others[0])
  })
  return places.filter((_, at) => coef[at] !== 0 || next.includes(at))
}
