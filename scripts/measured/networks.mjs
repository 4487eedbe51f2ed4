// The blocks of docs/measured.md about one worker that trains or runs a network.
import {
  bothSides,
  byRun,
  captionOf,
  comparison,
  comparisonsByRun,
  factor,
  groupComparison,
  medianRatio,
  number,
  range,
  table,
  threadComparison,
} from './format.mjs'
import { fromNote, only, results, select, titleOf, usualSteps } from './results.mjs'

export function models() {
  const rows = usualSteps()
  const [one, two] = [1, 2].map((threads) => {
    const mean = only(results.models, new RegExp(`^geometric mean, ${threads} thr, with oneDNN`))
    return { mean: factor(mean.ratio), median: medianRatio(select(rows, new RegExp(`, ${threads} thr`))) }
  })
  return [
    captionOf(rows),
    threadComparison(rows, { more: { Share: (row) => fromNote(row, /^(\d+ %)/)[0] } }),
    `The medians are ${one.median} on one thread and ${two.median} on two. The geometric means are ${one.mean} and ${two.mean}.`,
  ]
}

export function compiledModels() {
  const rows = usualSteps('torch.compile')
  return [captionOf(rows), threadComparison(rows)]
}

export function otherModels() {
  const { models: rows } = results
  const usual = usualSteps()
  const groups = {
    'full-size image networks, 1 thread': select(rows, /1 thr, with oneDNN; ms\/step; PyTorch/).filter((row) => !usual.includes(row)),
    'all networks without oneDNN, 1 thread': select(rows, /1 thr, without; ms\/step; PyTorch/),
    'networks without oneDNN, 2 threads': select(rows, /2 thr, without; ms\/step; PyTorch/),
    'peak memory': select(rows, /^[\w-]+, peak memory, with oneDNN/),
    'steps against TensorFlow.js (Wasm)': select(rows, /tfjs/),
    'eight stages against the whole model': select(rows, /with oneDNN.*uncut/),
  }
  return [captionOf(rows), groupComparison(groups)]
}

export function importedModels() {
  const rows = select(results.models, /^imported/)
  return [captionOf(rows), threadComparison(rows, { label: (row) => titleOf(row).replace('imported ', '') })]
}

export function precision() {
  const steps = select(results.precision, /^a step of (mlp-4x1024|transformer|resnet-20|lenet-5|mlp-4-64)/)
  const scores = select(results.precision, /\d steps/)
  return [
    captionOf(steps),
    comparison(steps, { ours: 'bfloat16', label: (row) => row.case.replace('a step of ', '') }),
    `After ${scores.length} short trainings, the ratios of the mean scores are ${range(scores)}.`,
  ]
}

export function pretrained() {
  const rows = results.pretrained
  const steps = select(rows, /^step.*; PyTorch/).map((step) => {
    const title = step.case.replace('step of ', '')
    return [title.replace(/, .*,/, ','), ...bothSides(step), ...bothSides(rows.find((row) => row.case === `memory of ${title}`))]
  })
  const label = (row) =>
    row.case.replace(/from the start of the process to the | and its tokenizer| after one epoch|tokens per second of /, '')
  return [
    captionOf(rows),
    table(['Against PyTorch', 'Step, s CPU', 'Ratio', 'Memory, MiB', 'Ratio'], steps),
    comparison(select(rows, /; (transformers|all parameters)$/), { label }),
  ]
}

export function languageModel() {
  return [comparison(results.languageModel, { more: { Note: (row) => row.note ?? '' } })]
}

export function translation() {
  return [captionOf(results.translation), comparison(results.translation)]
}

export function splitModel() {
  const lines = select(results.size, /^split/).map((row) => [row.case.replace('split transformer, ', ''), number(row.ours), row.note])
  return [table(['Case', 'Peak memory, MiB', 'Note'], lines)]
}

export function accuracy() {
  const line = (row) => [row.case.split(',')[0], row.unit, number(row.ours, 4), number(row.peer, 4)]
  return byRun(results.accuracy, (rows) => table(['Workload', 'Score', 'tutti', 'PyTorch'], rows.map(line)))
}

export function predict() {
  return [captionOf(results.predict), comparison(results.predict)]
}

export function start() {
  const rows = select(results.start, /^import|2 .*tiny network|from building/)
  return [
    captionOf(rows),
    comparison(rows, { label: (row) => row.case.replace(', from building the model', '') }),
    `\`npm start\` takes ${number(only(results.start, /^npm start/).ours)} s from the clone to the report.`,
  ]
}

export function startOnHosts() {
  const rows = results.start.filter(({ report }) => report.path.includes('/hosts-'))
  const problems = select(rows, /^report of/).map((row) => [row.case.replace('report of ', ''), number(row.ours, 2)])
  return [captionOf(rows), comparison(select(rows, /^first step/)), table(['Problem', 'Reported after, s'], problems)]
}

export function step() {
  return comparisonsByRun(results.step)
}
