/** Carries out a request to train. Checkpoints stay at the site, because those of some systems hold the model of this site alone. */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { CheckpointError, DataError, DivergedError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { present } from '../../base/present.ts'
import { folderOfStep } from '../../engine/checkpoint/checkpoint.ts'
import type { Job } from '../../engine/job/job.ts'
import { epsilonOf, noiseFor } from '../../engine/privacy/accountant.ts'
import type { RowPrivacy } from '../../engine/privacy/private-steps.ts'
import { learningIn } from '../../engine/roles/local-training.ts'
import { keepRows } from '../../engine/rows/data-reference.ts'
import { maskBuffers } from '../../engine/buffers/masks.ts'
import { countBytes } from '../../base/memory/allocate.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { RunEvent } from '../../run/options/events.ts'
import { asBytes, digestOf } from '../link/identity.ts'
import type { Done } from '../link/messages.ts'
import { offeredSystem } from '../shared/offered.ts'
import { hashOfRequest, planRequest } from '../shared/plan-request.ts'
import { asTokens } from '../shared/pretrained.ts'
import type { RequestFor } from '../shared/request.ts'
import { scoringCost } from '../shared/scores.ts'
import type { Outcome, Task } from './task.ts'
import { withLargeLeaves } from './large-leaves.ts'
import { requireBudget, spend } from './ledger.ts'
import { ownJob, withShareOfTokens } from './own-job.ts'
import { ownNetwork, prepared } from './own-model.ts'
import { Refusal, refuseUnless, type Rules } from './rules.ts'
import { runWorker } from './run-worker.ts'
import { generates } from '../../nn/inference/generation/generates.ts'
import type { Dataset } from '../../data/dataset.ts'
import { tokenDataset } from '../../nn/pretrained/chat/example-rows.ts'
import { tokenRowsAt } from './token-rows.ts'

/** The norm to which the gradient of a row or a person is clipped. */
const rowClip = 1

/** The file beside a checkpoint with the hash of the totals that it has learned from. */
const historyFile = 'totals.hash'

export async function trainAtSite(request: RequestFor<'train'>, task: Task, numbers: Int32Array): Promise<Outcome> {
  const { attempt, dir, rules, table, rank } = task
  const { members, run = '', step } = attempt.start
  const given = request.training.job
  const network = given.kind === 'train' ? await ownNetwork(given.network, dir, rules) : undefined
  const rows = await inputRows(request, task, numbers, network instanceof TrainedModel ? network : undefined)
  const persons = table.personsOf(numbers)

  // A checkpoint of other rows or of another request has another folder, so it is never resumed.
  const hash = digestOf(hashOfRequest(request), ...table.contents(numbers))
  const out = join(runsFolder(dir), asBytes(digestOf(run, hash)).toString('hex', 0, 16))
  const resume = step > 0 ? folderOfStep(out, step) : undefined
  if (resume && !existsSync(join(resume, historyFile))) throw new CheckpointError(`it has no checkpoint of step ${step} for these rows`)
  const settings = { ...present({ memory: rules.memory ?? undefined, resume }), cores: rules.cores }
  const place = { names: members.map(({ name }) => name), rank, rows, hash, network, settings }
  const plan = await planRequest(request, place).catch((error: unknown) => {
    const hasGaps = error instanceof DataError && rows.features.values.some(Number.isNaN)
    throw hasGaps ? new Refusal('its rows have missing values or rare categories (use a Pipeline that begins with auto)') : error
  })
  const privacy = request.epsilon === undefined ? undefined : privacyFor(plan.job, request.epsilon, rows.rows, rules)
  const rounds = plan.described.steps
  if (privacy) requireBudget(dir, rules, { ...privacy, steps: privacy.steps * (rounds - step) })
  const checkpoint = { ...plan.job.checkpoint, dir: out, everySeconds: request.training.checkpointEverySeconds, isOwn: true } as const
  const own = ownJob({ ...plan.job, checkpoint }, rank, persons, privacy)

  const stop = new AbortController()
  attempt.onCommand = (command) => (command.type === 'stop' ? stop.abort() : removeSteps(out, (each) => each < command.step))
  task.onFinished(() => rmSync(out, { recursive: true, force: true }))
  using _ = keepRows([plan.data])
  const sum = await attempt.openSums(resume ? readFileSync(join(resume, historyFile)) : undefined)
  const weighted = network instanceof TrainedModel && generates(network) ? await withShareOfTokens(own, rows, sum) : own
  const job = offeredSystem(request.training.system).family === 'boosting' ? await withLargeLeaves(own, sum, task.note) : weighted
  // A new checkpoint must never lie beside the hash of an older one.
  removeSteps(out, (each) => each > step)
  const { result, usage } = await runWorker({
    ...{ job, rank, sites: members.length, signal: attempt.signal, stop: stop.signal, sum },
    onEvent(event) {
      if (event.type === 'checkpoint') replaceFile(join(folderOfStep(out, event.step), historyFile), sum.history())
      report(event, task)
    },
    onRound: () => spend(dir, privacy!),
  })
  if (result.divergedAt !== undefined) throw new DivergedError('the loss is NaN or infinite (lower the learning rate)')
  const { steps, interrupted, trainSeconds, computeSeconds, exchangeSeconds, otherSeconds } = result
  const times = { trainSeconds, computeSeconds, exchangeSeconds, otherSeconds, cpuSeconds: usage.cpuSeconds }
  const { delta } = rules
  return {
    usage: { steps, interrupted, peakRssBytes: usage.peakRssBytes, ...times },
    // The model follows from the totals, so it reveals no more than they do.
    state: rank === 0 ? (plan.stateOf(result) as Done['state']) : undefined,
    privacy: privacy && {
      delta,
      unit: persons ? 'person' : 'row',
      noise: privacy.noise,
      epsilon: epsilonOf(privacy.noise, { ...privacy, steps: privacy.steps * steps, delta }, [scoringCost(request.epsilon!)]),
    },
  }
}

async function inputRows(
  request: RequestFor<'train'>,
  task: Task,
  numbers: Int32Array,
  network: TrainedModel | undefined,
): Promise<Dataset> {
  const raw = task.table.rowsOf(request, numbers)
  if (!network?.table.text) return prepared(request, task.rules)(raw)
  if (generates(network))
    return tokenDataset(network.model, network.table.text, await tokenRowsAt(request, network, task, numbers), raw.name)
  return asTokens(raw, task.table.textsOf(request.columns[0]?.name ?? '', numbers), network)
}

export const runsFolder = (dir: string): string => join(dir, 'runs')

/** Each site chooses its own noise, so its guarantee does not depend on any other member. `epsilon` includes one scoring. */
function privacyFor(job: Job, epsilon: number, rows: number, { delta }: Rules): RowPrivacy {
  refuseUnless(job.kind === 'roles', 'the system adds no noise')
  const { batchSize, model } = learningIn(job.input)
  refuseUnless(
    countBytes((allocate) => maskBuffers({ model: model.toJSON() }, 1, allocate)) === 0,
    'differential privacy needs a model without dropout',
  )
  const sampleRate = Math.min(1, batchSize / rows)
  const steps = Number(job.options['epochs']) * Math.ceil(1 / sampleRate)
  try {
    return {
      noise: noiseFor(epsilon, { sampleRate, steps: steps * job.maxSteps, delta }, [scoringCost(epsilon)]),
      sampleRate,
      steps,
      clip: rowClip,
    }
  } catch (error) {
    throw new Refusal((error as Error).message)
  }
}

function report(event: RunEvent, { attempt, rank, note }: Task): void {
  if (event.type === 'checkpoint') attempt.send({ type: 'saved', step: event.step })
  else if (event.type === 'unsaved') note(`a checkpoint was not saved: ${event.error.message}`)
  else if (rank === 0 && (event.type === 'step' || event.type === 'evaluation')) {
    const { type, step, epoch, samples, time } = event
    attempt.send({
      type: 'progress',
      progress: { type, step, epoch, samples, time, value: event.type === 'step' ? event.loss : event.metric },
    })
  }
}

function removeSteps(dir: string, isRemoved: (step: number) => boolean): void {
  for (const name of existsSync(dir) ? readdirSync(dir) : [])
    if (isRemoved(Number(name.slice('step-'.length)))) rmSync(join(dir, name), { recursive: true, force: true })
}
