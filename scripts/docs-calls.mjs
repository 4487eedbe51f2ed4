// The calls of the library that the page of a system shows. tests/docs/code.slow.test.ts runs them. Needs dist/, so build first.
import { readFileSync, readdirSync } from 'node:fs'
import * as tutti from '../dist/index.js'
import { at } from './project.mjs'
import { Estimator } from '../dist/estimators/estimator.js'

const sample = await tutti.data.load('waveform-21', { rows: 100, testRows: 0 })

/** The estimators that a system fits directly, in the order of their names. The others need arguments, or start no run. */
const estimators = Object.entries(tutti).flatMap(([name, Class]) => {
  if (!(Class.prototype instanceof Estimator)) return []
  try {
    const estimator = new Class()
    return [{ name, forms: [estimator.form.id, estimator.alsoFittedBy], ownSystem: estimator.plan(sample).system }]
  } catch {
    return []
  }
})

/** If several estimators accept a system, the page shows the first of these, or else the first by name. */
const usual = ['HistGradientBoostingClassifier', 'RandomForestClassifier', 'KMeans', 'MatrixFactorization', 'LogisticRegression']

/** The systems that were made for another estimator than the usual one. */
const madeFor = { 'lin-dual': 'LinearSVC', 'svm-ke': 'LinearSVC', 'sgd-avg': 'SGDClassifier', 'svm-spatial': 'SVR' }

/** Functions and searches that run a system, with their pages. `named` is the options with the id of the system. */
function functionOf({ id, learns, stream }, workers, named) {
  const search = (name, space, options) => [
    `new ${name}({ estimator: new SVC(), ${space}: { C: [0.1, 1, 10] } }).fit(rows, { ${options} })`,
    'estimators/tuning.md',
  ]
  if (learns === 'product') return [`matmul(a, b, { ${named} })`, 'how-to/matrices.md']
  if (stream) {
    const what = { clustering: "target: 'none'", anomalies: "target: 'none', task: 'anomalies'" }[stream.tasks[0]] ?? "target: 'y'"
    return [`stream({ source: 'rows.csv', ${what}, ${named} })`, 'how-to/streams.md']
  }
  if (['treeshap', 'ig', 'shapley'].includes(id))
    return [`explain(model, rows, { background: rows, method: '${id}', ${workers} })`, 'how-to/explain.md']
  if (['automl-random', 'automl-tpe', 'automl-gp'].includes(id)) return search('RandomizedSearchCV', 'paramDistributions', named)
  return {
    'automl-cv': search('GridSearchCV', 'paramGrid', workers),
    'automl-sha': search('HalvingGridSearchCV', 'paramGrid', workers),
    'automl-autofit': [`autofit(rows, { trials: 4, ${workers} })`, 'how-to/best-model.md'],
    pdp: [`partialDependence(model, rows, { ${workers} })`, 'how-to/explain.md'],
    permutation: [`permutationImportance(model, rows, { ${workers} })`, 'how-to/explain.md'],
    'al-pool': [`rowsToLabel(model, rows, { ${workers} })`, 'how-to/few-labels.md'],
    'fab-mapreduce': [`countWords(text, { ${workers} })`, 'how-to/map-reduce.md'],
    'rec-cosine-mr': [`recommendTexts(texts, { ${workers} })`, 'estimators/recommendation.md'],
  }[id]
}

/** The estimator for a system. An estimator that uses the system by default comes before one that only accepts it. */
function estimatorOf({ id, learns }, named) {
  const accepting = estimators.filter(({ forms }) => learns !== undefined && forms.includes(learns))
  const byDefault = accepting.filter(({ ownSystem }) => ownSystem === id)
  const names = (byDefault.length > 0 ? byDefault : accepting).map(({ name }) => name)
  const name = madeFor[id] ?? usual.find((each) => names.includes(each)) ?? names[0]
  return name && [`new ${name}().fit(rows, { ${named} })`, pageOf(name)]
}

/** The page that has a heading or a row of a table for an estimator, or else the first that names it. */
function pageOf(name) {
  const paths = ['estimators', 'how-to'].flatMap((folder) => readdirSync(at('docs', folder)).map((file) => `${folder}/${file}`)).sort()
  const having = (pattern) =>
    paths.find((path) => path !== 'estimators/differences.md' && new RegExp(pattern, 'm').test(readFileSync(at('docs', path), 'utf8')))
  const path = having(`^## .*\\b${name}\\b`) ?? having(`^\\| \`${name.replace('Classifier', '')}\\*?\``) ?? having(`\\b${name}\\b`)
  if (path === undefined) throw new Error(`docs: no page describes ${name} — expected a section in docs/estimators`)
  return path
}

/** The paragraph that says how to run a system in code. */
export function inCode(system) {
  const { id, kind, learns, workloads, exampleWorkers = 2 } = system
  const workers = `workers: ${exampleWorkers}`
  const named = id === 'solo' ? "system: 'solo'" : `system: '${id}', ${workers}`
  const { kind: workloadKind, data, until } = tutti.workloads[workloads[0]]
  if (workloadKind === 'agent') return `In code: \`train({ environment: '${data}', ${named}, until: { return: ${until} } })\`.`
  if (kind === 'deep' || learns === 'network') return `In code: \`train({ …, ${named} })\`.`
  const raw = `\`fit({ system: '${id}', data, ${workers} })\``
  const [call, path] = functionOf(system, workers, named) ?? estimatorOf(system, named) ?? []
  if (call === undefined) return `In code: ${raw}, which returns raw arrays.`
  const title = /^# (.*)/.exec(readFileSync(at('docs', path), 'utf8'))[1]
  return `In code: \`${call}\`; see [${title}](../${path}). The low-level ${raw} returns raw arrays instead.`
}
