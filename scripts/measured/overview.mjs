// The overview in docs/measured.md.
import { factor, medianRatio, range, table } from './format.mjs'
import { byRatio, faster, only, results, secondThreadGains, select, slower, titleOf, usualSteps } from './results.mjs'

const ratioOf = (rows, pattern) => factor(only(rows, pattern).ratio)
const lowest = (rows) => factor(byRatio(rows)[0].ratio)
const highest = (rows) => factor(byRatio(rows).at(-1).ratio)
const losses = (rows) => (slower(rows).length === 0 ? 'none' : `${slower(rows).length} of ${rows.length}: down to ${lowest(rows)}`)

/** Each line has a task, and the cases in which tutti is faster and slower. */
export function summary() {
  const { allreduce, busy, classical, data, forecast, models, predict, pretrained, rl, scaling, size, streams, systems } = results
  const steps = select(usualSteps(), /2 thr/)
  const withoutOneDnn = select(models, /^[\w-]+, \d thr, without; ms\/step/)
  const twoThreads = select(systems, /2 threads; .*; solo/)
  const estimators = select(classical, /1 thread/)
  const jobs = select(scaling, /: 2 threads; s;/)
  const parquet = select(data, /^Parquet.*rows\/s; pandas$/)
  const largeFits = (name) => select(size, new RegExp(`^${name}.*, 5M rows.*; CPU s;`))
  const forecasts = select(forecast, /; MAE; AutoETS/)
  const gains = secondThreadGains()
  const worstGain = byRatio(gains)[0]
  const lines = [
    [
      '[Training step](#training-step-models), against PyTorch',
      `${steps.length} networks on two threads: ${range(steps)}, median ${medianRatio(steps)}`,
      `on one or two threads with oneDNN, ${losses(usualSteps())}; without it, ${losses(withoutOneDnn)}`,
    ],
    [
      '[Fine-tuning](/benchmarks/pretrained/README.md#results), against PyTorch',
      `steps of MiniLM and ResNet-18: ${range(select(pretrained, /^step.*; PyTorch/))}; steps and generation of SmolLM2: ${range(select(results.languageModel, /; (s|s CPU|tokens\/s);/))}`,
      `none, but a frozen MiniLM needs more memory: ${ratioOf(pretrained, /^memory of MiniLM.*frozen/)}`,
    ],
    [
      '[Two workers](/benchmarks/scaling/README.md#results), against one',
      `${jobs.length} jobs on threads: up to ${highest(jobs)}, geometric mean ${factor(only(scaling, /^geometric.*threads;/).ours)}`,
      `of these jobs, ${losses(jobs)}; ${slower(twoThreads).length} of ${twoThreads.length} systems on a small MLP: down to ${lowest(twoThreads)}; tiny steps on a busy machine: ${lowest(busy)}`,
    ],
    [
      '[Communication](/benchmarks/systems/README.md#results)',
      `that MLP, against the same strategy in PyTorch: ${range(select(systems, /, 2 .*; (?!solo)[^;]*$/))}`,
      `a small all-reduce on MPI, against C: ${range(select(allreduce, /^4 KiB, 2 MPI/))}`,
    ],
    [
      '[Estimators](/benchmarks/classical/README.md#results) on one thread, against scikit-learn and others',
      `${faster(estimators).length} of ${estimators.length} comparisons; the median of all is ${medianRatio(estimators)}`,
      losses(estimators),
    ],
    [
      '[Estimators on two threads](/benchmarks/classical/README.md#results), against one',
      `${faster(gains).length} of ${gains.length} cases: up to ${highest(gains)}`,
      `${slower(gains).length} cases: down to ${factor(worstGain.ratio)} (${titleOf(worstGain).split(',')[0]})`,
    ],
    [
      '[Five million rows](/benchmarks/size/README.md#results), in processor time',
      `boosting, against LightGBM: ${range(largeFits('hist'))}`,
      `logistic regression, against scikit-learn, ${losses(largeFits('logistic'))}`,
    ],
    [
      '[Errors of forecasts](/benchmarks/forecast/README.md#results), against AutoETS',
      `smaller on ${faster(forecasts).length} of ${forecasts.length} tables: up to ${highest(forecasts)}`,
      `larger on ${losses(forecasts)}`,
    ],
    [
      '[One prediction](#one-prediction-predict)',
      `against scikit-learn: ${range(select(predict, /; scikit-learn$/))}; against PyTorch: ${range(select(predict, /; PyTorch$/))}`,
      losses(predict),
    ],
    [
      '[Streams](#streams-streams), against river',
      `rows per second: ${range(select(streams, /; rows a/))}`,
      `none, but it needs more memory: ${ratioOf(streams, /^memory/)}`,
    ],
    [
      '[Agents](/benchmarks/rl/README.md#results), against Stable-Baselines3',
      `steps per second: ${range(select(rl, /steps\/s; Stable/))}`,
      `sample efficiency on CartPole: ${range(select(rl, /; steps; Stable/))}`,
    ],
    [
      '[Reading files](/benchmarks/data/README.md#results), against pandas',
      `CSV: ${range(select(data, /^CSV.*rows\/s/))}`,
      `Parquet, ${slower(parquet).length} of ${parquet.length} files: down to ${lowest(parquet)}`,
    ],
  ]
  return [table(['Task', 'tutti is faster', 'tutti is slower'], lines)]
}
