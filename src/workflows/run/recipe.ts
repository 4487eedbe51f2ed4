/** Chooses how a network learns the user's data. Commands and scripts both use the table `tasks`. */
import type { RunOptions, TrainSpec } from '../../run/options/spec.ts'
import type { AnySystem } from '../../systems/define.ts'
import { type Collection, isCollection } from '../../data/media/collection.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { ExampleColumns } from '../../nn/pretrained/chat/find-examples.ts'
import type { FineTuning } from '../../experiments/workloads/fine-tuning.ts'
import type { OwnWorkload } from '../../experiments/workloads/workload.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { Warning } from '../../estimators/trust/warning.ts'
import { ownDefaults } from '../../experiments/workloads/own-defaults.ts'
import type { SplitRule } from '../../estimators/model-selection/split-rule.ts'
import { type RowRules, usualRowRules } from '../../data/row-rules.ts'
import { listed } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import { hasLabelLists, withSeveralLabels } from '../../data/label-lists.ts'
import { holdingOf } from './holding.ts'

/** The data of a run, and what learns it. */
export interface Material {
  readonly data: Dataset | Collection
  /** A new network, or the name of a built-in one. */
  readonly model: string | TrainSpec['model']
  /** A model that is trained further, instead of `model`. */
  readonly given?: TrainedModel | undefined
  /** The graph whose nodes the rows are. */
  readonly edges?: Dataset | undefined
  /** The prompts and answers of a translator (default: the longest texts and the target). */
  readonly pairs?: ExampleColumns
}

export interface RecipeOptions extends Omit<FineTuning, 'system'> {
  /** Absent if tutti chooses the system. */
  readonly system?: AnySystem
  /** The name in the record. */
  readonly id: string
  readonly note: (text: string) => void
  /** The rows to hold out, as with `--split` (default: the test rows of the data, or else `auto:20%`). */
  readonly split?: string
  /** For a new network of files: the longer side of its images or clips, in pixels. */
  readonly imageSize?: number
  /** For a new network of recordings: the samples per second that it hears (default: those of most files, at most 16,000). */
  readonly sampleRate?: number
  /** With `edges`: the column with the names of the nodes (default: `id` or `node`, or else the first one). */
  readonly nodes?: string
  /** Whether the training files are flipped and shifted (default: true). */
  readonly augment?: boolean
  /** The number of tokens after which texts are cut. */
  readonly maxTokens?: number
  readonly findsNoAnswers?: boolean
  /** Those of a resumed run (default: the usual ones). */
  readonly rowRules?: RowRules
  readonly signal?: RunOptions['signal']
}

export interface Recipe {
  readonly workload: OwnWorkload
  readonly data: Dataset
  readonly hasNewHead?: boolean
  /** Reasons to doubt the rows. */
  readonly warnings?: readonly Warning[]
  /** Whether the run folder gets a profile of the rows, which explanations and warnings of drift need. */
  readonly hasProfile?: boolean
  /** For a collection: keeps the decoded files on the workers. */
  readonly files?: Disposable
}

interface Task {
  accepts(material: Material): boolean
  recipe(material: Material, options: RecipeOptions): Promise<Recipe>
}

async function rowsOf({ data }: Material, options: RecipeOptions, mostTestRows?: number) {
  return (await import('../read/test-rows.ts')).withTestRows(data as Dataset, holdingOf(options), mostTestRows)
}

/** With fewer different texts, holding out one with its copies would give no score, and lose much of what the model must learn. */
const fewestTexts = 10

/** Like {@link rowsOf}, for a model that writes text. The result has no rule if no row is held out. */
async function textRowsOf(material: Material, options: RecipeOptions, mostTestRows: number) {
  const data = material.data as Dataset
  const { categories, featureNames = [] } = data
  const hasFew = featureNames.every((_, at) => (categories?.[at]?.length ?? fewestTexts) < fewestTexts) && categories !== undefined
  const isChosen = options.split === undefined && !data.test && options.rowRules?.choosesSplit !== false
  if (!hasFew || !isChosen) return await rowsOf(material, options, mostTestRows)
  options.note(`${data.name} has too few different texts to hold some out, so the model learns all of them, and gets no score`)
  return { rows: data, rule: undefined }
}

/** Lets the workload compare its network with a baseline. */
function judged<Made extends Recipe>(recipe: Made, rule: SplitRule): Made {
  const { data: train } = recipe
  const { test } = train
  const judge: OwnWorkload['judge'] = async (model, choice) =>
    test && (await (await import('./judge-run.ts')).judgeNetwork(model, { rule, train, test }, choice))
  return { ...recipe, workload: { ...recipe.workload, judge } }
}

// Each task imports its code late, so that a run loads only its own.
const media: Task = {
  accepts: ({ data }) => isCollection(data),
  recipe: async ({ data, given }, options) => (await import('./media-recipe.ts')).mediaRecipe(data as Collection, given, options),
}

const nodes: Task = {
  accepts: ({ edges }) => edges !== undefined,
  async recipe(material, options) {
    const { nodeWorkload } = await import('../../experiments/workloads/node-workload.ts')
    const { edges, given, model } = material
    // Each node is a separate case, and its neighbours are meant to help.
    const { rows, rule } = await rowsOf(material, { ...options, rowRules: { ...usualRowRules, choosesSplit: false } })
    return judged({ ...nodeWorkload(rows, edges!, options.id, { ...options, model: given ?? model }), hasProfile: true }, rule)
  },
}

const fineTuning: Task = {
  accepts: ({ given }) => given !== undefined,
  async recipe(material, options) {
    const { fineTuningWorkload } = await import('../../experiments/workloads/fine-tuning.ts')
    const { generates } = await import('../../nn/inference/generation/generates.ts')
    const given = material.given!
    const { rows, rule } = await (generates(given)
      ? textRowsOf(material, options, ownDefaults.fineTuning.testPairs)
      : rowsOf(material, options))
    const recipe = fineTuningWorkload(rows, given, options.id, { ...options, learnsAll: !rule })
    return rule ? judged(recipe, rule) : recipe
  },
}

const translation: Task = {
  accepts: ({ model }) => model === ownDefaults.translator.name,
  async recipe(material, options) {
    const { pairColumns, translatorWorkload } = await import('../../experiments/workloads/translator.ts')
    const { rows, rule } = await textRowsOf(material, options, ownDefaults.translator.testRows)
    const columns = material.pairs ?? pairColumns(material.data as Dataset)
    return translatorWorkload(rows, columns, options.id, { ...options, learnsAll: !rule })
  },
}

const runningText: Task = {
  accepts: ({ model }) => model === ownDefaults.languageModel.name,
  async recipe(material, options) {
    const { languageModelWorkload } = await import('../../experiments/workloads/new-language-model.ts')
    const rows = options.split === undefined ? (material.data as Dataset) : (await rowsOf(material, options)).rows
    return languageModelWorkload(rows, options.id, options)
  },
}

const table: Task = {
  accepts: () => true,
  async recipe(material, options) {
    const { tableWorkload } = await import('../../experiments/workloads/table-workload.ts')
    const { extremeValueWarnings, requireNoPlaceholders } = await import('../../estimators/trust/extreme-values.ts')
    const { id, seed, train } = options
    const choices = { id, model: material.model, seed, system: options.system, loss: train?.loss }
    const { rows, rule } = await rowsOf(material, options)
    const made = tableWorkload(rows, choices)
    const all = material.data as Dataset
    if (!options.rowRules?.isLenient) requireNoPlaceholders(all)
    return judged({ ...made, warnings: extremeValueWarnings(all), hasProfile: true }, rule)
  },
}

const tasks = [media, nodes, fineTuning, translation, runningText, table]

/** The first task that accepts the material wins. */
export async function recipeFor(material: Material, options: RecipeOptions): Promise<Recipe> {
  const task = tasks.find((each) => each.accepts(material))!
  return await task.recipe(task === table || task === fineTuning ? await withListsSplit(material, options) : material, options)
}

async function withListsSplit(material: Material, { rowRules = usualRowRules, note, findsNoAnswers }: RecipeOptions): Promise<Material> {
  const { data, given } = material as Material & { readonly data: Dataset }
  if (!rowRules.splitsLabels || !hasLabelLists(data)) return material
  if (given && !findsNoAnswers && (await import('../../nn/pretrained/chat/find-examples.ts')).writesTarget(given, data)) return material
  const rows = withSeveralLabels(data, given?.table.labels)
  note(
    `a row can have several of ${counted(rows.targetNames!.length, 'label')}: ${listed(rows.targetNames!)} (for one class in each row, add --task classes)`,
  )
  return { ...material, data: rows }
}
