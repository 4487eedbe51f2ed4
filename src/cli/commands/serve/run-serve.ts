import { once } from 'node:events'
import { packageVersion } from '../../../base/files/versions.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { failureLine } from '../../terminal/failure.ts'
import { type Action, startServer } from './http-server.ts'
import { inferenceRoutes, type AnswerRows } from './inference-protocol.ts'
import { conversationRow, isOneFile, parseBody, rowsIn, requireFewRows } from './request-rows.ts'
import type { ServeFlags } from './serve.ts'
import { ConfigError, DataError } from '../../../base/errors.ts'
import { answerOptionsOf, openWithFlags } from '../../../workflows/predict/model-flags.ts'
import { type Opened, rankerOf } from '../../../workflows/predict/open-answerer.ts'
import { type Answerer, type AnswerOptions, notesFor } from '../../../nn/inference/answerer.ts'
import { answerList } from '../../../workflows/predict/answer-list.ts'
import { answersOf } from '../../../workflows/predict/answers.ts'
import { requestForm, withQuery } from './request-form.ts'
import { answerTable } from '../../../workflows/predict/answer-table.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { isConversation } from '../../../data/conversation.ts'
import { gpuBatchSizeOf } from '../../../nn/inference/network-answers.ts'
import { throwIfAborted } from '../../../base/abort.ts'
import { RequestBudget } from '../../../data/request-budget.ts'
import { usualTokens } from '../../../nn/inference/generation/generation-options.ts'
import { warmUp } from './warm-up.ts'
import { withFlags } from '../../../workflows/flags.ts'

/** Runs `tutti serve` until an interrupt. */
export async function runServe(from: string, flags: ServeFlags, { output, interrupts }: CommandContext): Promise<void> {
  await using opened = await openWithFlags(from, flags, output).catch((error: unknown) => Promise.reject(withFlags(error)))
  const model = opened.answerer
  const form = withQuery(requestForm(model.inputs), model.inputs, rankerOf(opened)?.within)
  const answer = answering(opened, flags)
  const sample = await warmUp(model, form, answer, flags).catch((error: unknown) => Promise.reject(withFlags(error)))
  const predict: Action = async (body, headers, signal) => {
    const given = isOneFile(body, headers['content-type'], form) ? [body] : parseBody(body)
    const request = model.task === 'texts' && isConversation(given) ? conversationRow(given) : rowsIn(given, form.inputs)
    const { predictions, notes } = await answer(request.rows, signal)
    return { model: model.name, rows: predictions.length, predictions, notes: [...request.notes, ...notes] }
  }
  const { facts, actions } = inferenceRoutes(form, answer, flags.name, sample)
  const about = { model: model.name, version: packageVersion(), route: 'POST /predict', example: form.example }
  const routes = { facts: { 'GET /': about, ...facts }, actions: { 'POST /predict': predict, ...actions } }
  using stop = interrupts().listen('the open requests', 'finishing')
  await using server = await startServer(routes, flags, (error) => output.fail(`tutti: ${failureLine(error)}`))
  output.printJsonLines()
  output.result({ model: model.name, url: server.url }, () => `serving ${shownText(from)} (${model.name}) at ${server.url}/predict`)
  output.note(`${server.url} shows an example of a request; Ctrl-C stops the server`)
  if (!stop.signal.aborted) await once(stop.signal, 'abort')
}

/** The answer to one request has at most this many numbers or classes. */
const mostAnswers = 2 ** 23

function answering(opened: Opened, flags: ServeFlags): AnswerRows {
  const model = inTurn(opened.answerer)
  const usual = withRequestBatches(opened, answerOptionsOf(opened, flags))
  return async (rows, signal) => {
    if (rows.length === 0 && model.task !== 'forecast')
      throw new DataError('serve: there are no rows — expected at least one (GET / shows an example)')
    requireFewRows(rows.length)
    const budget = new RequestBudget(signal)
    const options = { ...usual, budget, ...(model.task === 'texts' && signal && { network: { ...usual.network, signal } }) }
    // One prompt may always have all the tokens that the owner of the server has allowed.
    if (model.task === 'texts') budget.spend('tokens', (rows.length - 1) * (flags.tokens ?? usualTokens.answer))
    const notes = notesFor(model)
    const predictions: object[] = []
    await answerList(model, rows, { options, notes }, (answers) => {
      if (rows.length * (answers.classes ? flags.top : answers.values.length / answers.rows) > mostAnswers)
        throw new ConfigError(`serve: the answer is too large — expected at most ${mostAnswers} values (send fewer rows)`)
      for (const each of answers.forecasts ??
        answersOf(answerTable(answers, opened, { top: flags.top, probabilityOf: flags.probabilityOf, keepsDigits: true })))
        predictions.push(each)
    })
    const ranked = rankerOf(opened)?.withRanks(rows, predictions as { values: [number] }[], ({ values }) => values[0], notes)
    return { predictions: ranked ?? predictions, notes: notes.lines() }
  }
}

/** Every request is padded to a batch, so a GPU gets smaller ones than for a file. */
const gpuRows = { network: 64, encoder: 16 } as const

function withRequestBatches({ kind, model, answerer }: Opened, options: AnswerOptions): AnswerOptions {
  const { network } = options
  if (network?.device !== 'gpu' || network.batchSize !== undefined || answerer.task === 'texts') return options
  const batchSize = kind === 'network' ? Math.min(gpuRows.network, gpuBatchSizeOf(model)) : gpuRows.encoder
  return { ...options, network: { ...network, batchSize } }
}

/** A model has one set of buffers, so its calls wait for each other. */
function inTurn(model: Answerer): Answerer {
  let last: Promise<unknown> = Promise.resolve()
  return {
    ...model,
    answer(block, options, notes) {
      const result = last.then(() => {
        throwIfAborted(options.budget?.signal)
        return model.answer(block, options, notes)
      })
      last = result.catch(() => {})
      return result
    },
  }
}
