/** The code that the workers of the systems in `systems/explain/` load. */
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { widthOf } from '../../data/sparse.ts'
import { DataError } from '../../base/errors.ts'
import { MLPClassifier, MLPRegressor } from '../networks/mlp.ts'
import { Pipeline } from '../pipeline.ts'
import { HistGradientBoostingClassifier, HistGradientBoostingRegressor } from '../trees/hist-gradient-boosting.ts'
import { siteRows } from '../model-selection/site-rows.ts'
import type { ExplainingId, Work } from '../../systems/explain/parts/explaining.ts'
import type { Site } from '../../engine/roles/role.ts'
import { upTo } from '../../base/up-to.ts'
import { alignRows, datasetOf, sampleRows } from './aligned-rows.ts'
import type { RowDetails } from './explain.ts'
import { explainableFrom, modelBytes } from './model-bytes.ts'
import { chosenClass, openOutputs, predictedClasses } from './model-outputs.ts'
import { averageRows } from './partial-dependence.ts'
import { shuffleColumns } from './permutation-importance.ts'
import type { Request } from './run-work.ts'
import { chooseMethod, splitRows } from './split-rows.ts'
import type { Setting } from './explainer.ts'

/** Each system has only some of these options. */
type Options = Partial<Readonly<Record<'repeats' | 'grid' | 'background' | 'evaluations' | 'rowsPerStep', number>>>

/** The `site` of a system that explains a model. Without a request, it explains an example. */
export type ExplainingSite = Site<unknown, Options, { readonly request?: Request }>

/** Fits the model of a run that was given none, and returns its bytes. */
export async function fitExample(method: ExplainingId, site: ExplainingSite): Promise<Uint8Array> {
  const { seed, classes } = site
  const rows = siteRows(site)
  if (!rows.target) throw new DataError(`${method}: there is no model to explain — expected rows with a target to fit one, got no target`)
  const network = classes > 0 ? new MLPClassifier({ seed, maxIter: 30 }) : new MLPRegressor({ seed, maxIter: 30, scaleTarget: true })
  const trees =
    classes > 0 ? new HistGradientBoostingClassifier({ seed, maxIter: 30 }) : new HistGradientBoostingRegressor({ seed, maxIter: 30 })
  return modelBytes(await new Pipeline(['auto', method === 'ig' ? network : trees]).fit(rows))
}

/** @param example - The result of `fitExample`, unless the run has a request */
export async function openWork(method: ExplainingId, site: ExplainingSite, example?: Uint8Array): Promise<Work> {
  const { options } = site
  const request = example ? undefined : site.input.request
  const model = explainableFrom(example ?? request!.model)
  const placed = siteRows(site)
  const features = request ? datasetOf(request.layout, placed.features.values) : alignRows(method, [placed])[0]
  const rows = changeDataset(features, { target: placed.target, classes: request?.classes ?? placed.classes })
  const places = (): number[] => (request?.details as number[] | undefined) ?? upTo(widthOf(rows))
  if (method === 'permutation') return shuffleColumns(model, rows, { repeats: options.repeats!, seed: site.seed, places: places() })
  const outputs = await openOutputs(model, rows)
  const work =
    method === 'pdp'
      ? averageRows(outputs, rows, places(), options.grid!)
      : await openRows(method, site, { model, outputs }, rows, request as Request<RowDetails> | undefined)
  return {
    ...work,
    async [Symbol.asyncDispose]() {
      await work[Symbol.asyncDispose]()
      await outputs[Symbol.asyncDispose]()
    },
  }
}

async function openRows(
  method: Exclude<ExplainingId, 'pdp' | 'permutation'>,
  site: ExplainingSite,
  { model, outputs }: Pick<Setting, 'model' | 'outputs'>,
  rows: Dataset,
  request: Request<RowDetails> | undefined,
): Promise<Work> {
  const { seed } = site
  const { background: size, evaluations, rowsPerStep } = site.options
  const background = request ? datasetOf(request.layout, request.details.background) : sampleRows(rows, size!, seed)
  const chosen = chosenClass(method, outputs, undefined)
  const classes = request?.details.classes ?? predictedClasses(outputs, await outputs.of(rows)).map((label) => chosen ?? label)
  return splitRows(chooseMethod({ model, outputs, background, maxEvaluations: evaluations!, seed }, method), rows, classes, rowsPerStep!)
}
