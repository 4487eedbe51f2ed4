import { scoreText } from '../../../engine/records/run-score.ts'
import type { RunRow } from '../../../engine/records/summary.ts'
import type { PrivacySpent, RunJudgement, RunRecord } from '../../../engine/records/record.ts'
import { originText } from '../../../engine/records/origin-text.ts'
import { counted, formatBytes, formatCount, formatMetric, formatNumber, formatSeconds } from '../../../base/text/format.ts'
import { listed, shownText } from '../../../base/text/fault-text.ts'
import { formatFacts, wrapText } from '../../terminal/table.ts'
import { stagesText } from '../../../base/stage-clock.ts'

/** The facts in the report of a run that its row lacks. */
interface Details {
  /** The step limit. */
  readonly mostSteps?: number | undefined
  /** The score of best.onnx. */
  readonly best?: { readonly step: number; readonly metric: number } | undefined
  readonly animation?: string | undefined
  readonly restarts?: RunRecord['summary']['restarts']
  readonly device?: RunRecord['summary']['device']
  readonly stages?: RunRecord['summary']['stages']
  /** The options in the record. */
  readonly options?: RunRecord['config']['options']
  readonly origin?: RunRecord['config']['origin']
}

/** Formats the result and the cost of a run. */
export function formatRun(row: RunRow, dir: string | undefined, details: Details = {}): string {
  const { mostSteps = row.steps, best, animation, options = {}, origin, restarts = [] } = details
  const last = restarts.at(-1)
  const { metricName, finalMetric, finalLoss } = row
  // Classical systems have no batches, and no loss besides their score.
  const score =
    finalMetric === undefined
      ? undefined
      : `${formatMetric(metricName, finalMetric)}${finalLoss === undefined || row.globalBatchSize === undefined || metricName === 'loss' ? '' : ` (loss ${formatNumber(finalLoss)})`}`
  const simulated = row.paradigm === 'virtual'
  // Agents have no rows, so their throughput is in steps.
  const rate = `${formatNumber(row.samplesPerSecond)} ${row.rows === 0 ? 'steps' : 'rows'}/s`
  const steps = row.steps < mostSteps ? `${formatCount(row.steps)} of at most ${formatCount(mostSteps)}` : formatCount(row.steps)
  const training = `${formatSeconds(row.trainSeconds)} for ${steps} ${Math.max(row.steps, mostSteps) === 1 ? 'step' : 'steps'}`
  const waiting = row.workers === 1 ? '' : `, waiting ${(row.waitShare * 100).toFixed(0)} % of the time`
  const sent = `${formatBytes(Math.round(row.bytesPerWorkerStep))} per worker and step`
  const isComplete = restarts.every(({ kind }) => kind !== 'lost')
  const facts: readonly (readonly [string, string | undefined])[] = [
    ['run', `${row.system} on ${row.workload}${row.rows === 0 ? '' : `, ${formatCount(row.rows)} rows`}`],
    ['began with', origin && originText(origin)],
    ['workers', `${row.workers} on ${row.fabric} (${row.paradigm})`],
    ['restarts', last && `${restarts.length}; the run ended with ${counted(last.workers, 'worker')}`],
    ['backend', formatBackend(options)],
    ['device', details.device && formatDevice(details.device)],
    ['score', row.score?.rows === undefined ? undefined : `${scoreText(row.score)} on ${formatCount(row.score.rows)} rows`],
    [metricName, score && row.score?.rows !== undefined ? `${score} (self-reported during training)` : score],
    ['BLEU', row.bleu === undefined ? undefined : `${row.bleu.toFixed(2)} (greedy decoding, lower case)`],
    ['clusters', row.clusters?.toString()],
    ['backup tasks', row.backupTasks?.toString()],
    ['privacy', row.privacy && formatPrivacy(row.privacy)],
    ['best', best && `${formatMetric(metricName, best.metric)} at step ${formatCount(best.step)}, kept as best.onnx`],
    // On `virtual`, the time of a step is assumed, not measured.
    ...(simulated
      ? [
          ['simulated', `${training}, ${rate} on the clocks of ${row.fabric}`] as const,
          ['time', `${formatSeconds(row.totalSeconds)} in total on this machine`] as const,
        ]
      : [['time', `${training}, ${formatSeconds(row.totalSeconds)} in total`] as const, ['throughput', rate] as const]),
    [
      'evaluation',
      simulated || row.evaluationSeconds === undefined
        ? undefined
        : `${formatSeconds(row.evaluationSeconds)}, which the time and the throughput include`,
    ],
    ['stages', details.stages && stagesText(details.stages)],
    ['policy lag', row.policyLag === undefined ? undefined : `${formatNumber(row.policyLag)} updates on average`],
    ['sent', row.workers === 1 ? 'nothing' : isComplete ? sent : `at least ${sent} (lost workers report nothing)`],
    ['CPU', `${formatSeconds(row.cpuSeconds)}${waiting}${waiting !== '' && simulated ? ' (simulated)' : ''}`],
    ['memory', `${formatBytes(row.peakBytesPerHost)} at most on one host`],
    ['record', dir],
    ['animation', animation],
  ]
  return formatFacts(facts.filter((fact): fact is readonly [string, string] => fact[1] !== undefined))
}

/** The verdict on a network, and the classes that it misses. */
export function judgementText({ verdict, unfound = [] }: RunJudgement): string {
  const missed =
    unfound.length === 0 || verdict.text.includes('finds no row') ? '' : ` It never finds ${listed(unfound.map((name) => `'${name}'`))}.`
  return `Verdict: ${verdict.headline}\n${wrapText(shownText(verdict.text + missed))}`
}

/** Undefined unless the run has a precision or threads other than the default. */
function formatBackend({ driver, precision, intraOpThreads }: RunRecord['config']['options']): string | undefined {
  const settings = [precision, intraOpThreads && `${Number(intraOpThreads)} threads per operator`].filter(Boolean)
  return settings.length === 0 ? undefined : [driver, ...settings].join(', ')
}

function formatDevice({ name, uploadedBytesPerStep, downloadedBytesPerStep, exchange }: NonNullable<Details['device']>): string {
  return `${name}${exchange ? ', with NCCL' : ''}; a step uploads ${formatBytes(uploadedBytesPerStep)} and downloads ${formatBytes(downloadedBytesPerStep)}`
}

/** Formats the privacy that a run has spent. Epsilon is rounded up, so that the text never promises too much. */
export function formatPrivacy({ epsilon, delta, noise, isSeeded, unit }: PrivacySpent): string {
  const spent = `epsilon ${Math.ceil(1000 * epsilon) / 1000} at delta ${delta} for each ${unit ?? 'client'}, with noise ${formatNumber(noise)}`
  if (isSeeded) return `${spent}; not private, because a reproducible run draws its noise from the seed`
  return unit ? spent : `${spent}; it does not protect held-out rows, which give the scores and any preprocessing`
}

/** Names the workers that failed during a run that still ended well. Undefined if there are none. */
export function noteOfLostWorkers({ ranks }: Pick<RunRecord, 'ranks'>): string | undefined {
  const lost = ranks.filter(({ error }) => error !== undefined).map(({ rank }) => rank)
  if (lost.length === 0) return undefined
  return `the run continued without ${lost.length === 1 ? 'rank' : 'ranks'} ${lost.join(', ')}, which failed or fell behind (ranks.json has the reasons)`
}

/** If the last score is within this fraction of the best, the difference counts as noise. */
const chance = 0.02

/** Advice for a run whose model was better before its end. Undefined if it was not. */
export function adviceForOverfitting({ metrics, config }: Pick<RunRecord, 'metrics' | 'config'>): string | undefined {
  const { name, better } = config.metric
  const scores = metrics.flatMap((row) => (row.kind === 'evaluation' && row.split !== 'train' && !Number.isNaN(row.metric) ? [row] : []))
  const last = scores.at(-1)
  if (last === undefined) return undefined
  const best = scores
    .filter(({ split }) => split === last.split)
    .reduce((a, b) => ((better === 'higher' ? b.metric > a.metric : b.metric < a.metric) ? b : a))
  if (Math.abs(best.metric - last.metric) <= chance * Math.abs(best.metric)) return undefined
  const [was, is] = [best, last].map(({ metric }) => formatMetric(name, metric))
  return `the model got worse: ${name} was ${was} at step ${formatCount(best.step)} and is ${is} now (--keep-best keeps the best model, --patience 4 ends the run earlier)`
}
