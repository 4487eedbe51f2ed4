// The blocks at the top of docs/measured.md.
import { factor, medianRatio, range, sharedVersions, table } from './format.mjs'
import { byRatio, faster, only, reports, results, secondThreadGains, select, slower, titleOf } from './results.mjs'

const ratioOf = (rows, pattern) => factor(only(rows, pattern).ratio)
const lowest = (rows) => factor(byRatio(rows)[0].ratio)
const highest = (rows) => factor(byRatio(rows).at(-1).ratio)
const losses = (rows) => (slower(rows).length === 0 ? 'none' : `${slower(rows).length}: down to ${lowest(rows)}`)

/** Ten lines, each with a task, the cases in which tutti is faster, and those in which it is slower. */
export function summary() {
  const { allreduce, busy, classical, data, models, modelsOnXeon, predict, pretrained, rl, scaling, streams, systems } = results
  const steps = select(models, /2 thr.*ms\/step; PyTorch/)
  const withoutOneDnn = select(modelsOnXeon, /^[\w-]+, 1 thr, without; ms\/step/)
  const twoThreads = select(systems, /2 threads; .*; solo/)
  const estimators = select(classical, /1 thread/)
  const jobs = select(scaling, /: 2 threads; s;/)
  const gains = secondThreadGains()
  const worstGain = byRatio(gains)[0]
  const lines = [
    [
      '[Training step](#training-step-models), against PyTorch',
      `${steps.length} networks on two threads: ${range(steps)}, median ${medianRatio(steps)}`,
      `without oneDNN, ${slower(withoutOneDnn).length} of ${withoutOneDnn.length}: down to ${lowest(withoutOneDnn)}`,
    ],
    [
      '[Fine-tuning](#pretrained-models-pretrained), against PyTorch',
      `steps of MiniLM and ResNet-18: ${range(select(pretrained, /^step.*; PyTorch/))}; steps and generation of SmolLM2: ${range(select(results.languageModel, /; (s|s CPU|tokens\/s);/))}`,
      `loading RoBERTa: ${lowest(select(pretrained, /^loading RoBERTa/))}`,
    ],
    [
      '[Two workers](#two-workers-scaling-busy), against one',
      `${jobs.length} jobs on threads: up to ${highest(jobs)}, geometric mean ${factor(only(scaling, /^geometric.*threads;/).ours)}`,
      `${slower(jobs).length} of these jobs; ${slower(twoThreads).length} of ${twoThreads.length} systems on a small MLP: down to ${lowest(twoThreads)}; tiny steps on a busy machine: ${lowest(busy)}`,
    ],
    [
      '[Communication](#systems-systems)',
      `that MLP, against the same strategy in PyTorch: ${range(select(systems, /, 2 .*; (?!solo)[^;]*$/))}`,
      `a small all-reduce on MPI, against C: ${range(select(allreduce, /^4 KiB, 2 MPI/))}`,
    ],
    [
      '[Estimators](#estimators-classical-kmeans-boosting) on one thread, against scikit-learn and others',
      `${faster(estimators).length} of ${estimators.length} comparisons; the median of all is ${medianRatio(estimators)}`,
      losses(estimators),
    ],
    [
      '[Estimators on two threads](#when-a-second-thread-is-slower), against one',
      `${faster(gains).length} of ${gains.length} cases: up to ${highest(gains)}`,
      `${slower(gains).length} cases: down to ${factor(worstGain.ratio)} (${titleOf(worstGain).split(',')[0]})`,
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
      '[Agents](#reinforcement-learning-rl), against Stable-Baselines3',
      `steps per second: ${range(select(rl, /steps\/s; Stable/))}`,
      `sample efficiency on CartPole: ${range(select(rl, /; steps; Stable/))}`,
    ],
    [
      '[Reading files](#reading-files-and-large-data-data-size), against pandas',
      `CSV: ${range(select(data, /^CSV.*rows\/s/))}`,
      `Parquet: ${range(select(data, /^Parquet.*rows\/s; pandas$/))}`,
    ],
  ]
  return [table(['Task', 'tutti is faster', 'tutti is slower'], lines)]
}

/** The load above which `tutti bench` warns of noise. */
const quietLoad = 0.3

export function conditions() {
  // The version of tutti is left out, because builds between two releases have the same number.
  const versions = sharedVersions.filter(([name]) => name !== 'tutti').map((each) => each.join(' '))
  const noisy = reports.filter(({ load }) => load > quietLoad)
  return [
    `All runs used ${versions.join(', ')}. The *load* is the load average per core before a run. ` +
      `It was above ${quietLoad} in ${noisy.length} of ${reports.length} runs, so trust the ratios more than the times.`,
  ]
}
