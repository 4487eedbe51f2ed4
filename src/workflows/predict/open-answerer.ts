/** Opens any saved model for rows from a file or a request. Each kind of model loads only the modules that it needs. */
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type Answerer, answerer } from '../../nn/inference/answerer.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { policyAnswerer } from '../../run/agents/policy-answerer.ts'
import type { Forecaster } from '../../estimators/forecast/forecaster.ts'
import { openForecaster, openSaved, type Saved } from '../../estimators/open-saved.ts'
import type { Ranker } from '../../estimators/ranking/ranker.ts'
import { readingWhole } from '../../nn/inference/pool-windows.ts'

type Loaded = Saved | { readonly kind: 'forecaster'; readonly model: Forecaster }

/** An open model with its answerer. A pretrained model has no `file`. */
export type Opened = Loaded & AsyncDisposable & { readonly answerer: Answerer; readonly file?: string }

/** Undefined for other models. `instanceof` would load all estimators, even for a network. */
export const rankerOf = ({ model }: Opened): Ranker | undefined => ('withRanks' in model ? (model as Ranker) : undefined)

export interface AnswererOptions {
  /** For a model that classifies or embeds texts: the number of tokens that it reads. */
  readonly maxTokens?: number | undefined
  /** For a model of texts: the two columns that it reads together. */
  readonly textPair?: readonly [string, string] | undefined
  readonly onNote?: ((text: string) => void) | undefined
}

/** @param who - The start of error messages @param file - The file of the model */
export async function openAnswerer(who: string, file: string, options: AnswererOptions = {}): Promise<Opened> {
  const forecaster = await openForecaster(who, file)
  const loaded: Loaded = forecaster ? { kind: 'forecaster', model: forecaster } : await openSaved(who, file)
  return { ...(loaded.kind === 'network' ? await openNetwork(loaded.model, options) : opened(loaded)), file }
}

const opened = (loaded: Loaded, own = loaded.model[answerer]()): Opened => ({
  ...loaded,
  answerer: own,
  [Symbol.asyncDispose]: () => loaded.model.close(),
})

/** Several inputs become consecutive columns, as in training. @throws {ConfigError} if only a script can give rows to the network */
export async function openNetwork(given: TrainedModel, { maxTokens, textPair, onNote }: AnswererOptions): Promise<Opened> {
  const whole = Object.keys(given.model.inputs).length > 1 && !given.table.text ? await withOneInput(given) : given
  const { name, inputs, task } = whole[answerer]()
  if (inputs.kind === 'other')
    throw new ConfigError(`predict: ${name} has several inputs — expected one that gets the rows, got ${inputs.names.join(', ')}`)
  const short = inputs.kind === 'texts' && task !== 'texts' && maxTokens !== undefined ? await shortened(whole, maxTokens) : whole
  const model =
    inputs.kind === 'texts' && textPair ? (await import('../../nn/inference/with-two-texts.ts')).withTwoTexts(short, textPair) : short
  const { policy } = model.table
  if (policy && !policy.ranksOutputs) return opened({ kind: 'network', model }, policyAnswerer(model[answerer](), policy.environment))
  const fix = 'to get only those, load it in code and save it again'
  if (policy) onNote?.(`only the first ${policy.environment.actions} outputs of this policy are actions; ${fix}`)
  return opened({ kind: 'network', model })
}

async function withOneInput({ model, values, table }: TrainedModel): Promise<TrainedModel> {
  const { joinInputs } = await import('../../nn/join-inputs.ts')
  const { TrainedModel } = await import('../../nn/inference/trained-model.ts')
  return new TrainedModel(joinInputs(model), values, table)
}

/** A model from the hub is already built for `maxTokens`. A saved one can only become shorter. */
async function shortened(trained: TrainedModel, maxTokens: number): Promise<TrainedModel> {
  const { shorten, stepsOf } = await import('../../nn/shorten.ts')
  const { TrainedModel } = await import('../../nn/inference/trained-model.ts')
  const steps = stepsOf(trained.model)
  const table = readingWhole(trained.table, false)
  if (maxTokens === steps) return trained.table.text?.readsWhole ? new TrainedModel(trained.model, trained.values, table) : trained
  if (maxTokens >= 3 && maxTokens < steps) return new TrainedModel(shorten(trained.model, maxTokens), trained.values, table)
  throw new ConfigError(faultText('predict: maxTokens is out of range', `3 to ${steps}`, maxTokens, 'leave it out for the default'))
}
