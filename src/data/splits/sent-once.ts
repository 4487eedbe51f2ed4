/**
 * The categories of free text can be most of a table. So a pass only names such a list. Each worker fetches it at its first use, and keeps
 * it for as long as the rows.
 */
import type { Recipe } from '../disk/recipe.ts'
import { batchNamed } from './batches.ts'
import { rootOf } from './holders.ts'
import type { Batch } from './kept-split.ts'
import type { PassInput } from './split-runner.ts'
import { thisWorker } from './this-worker.ts'

type Texts = readonly string[]

/** Asks for one of the lists of a batch. */
export interface TextsQuestion {
  readonly batch: string
  readonly list: number
}

/** A pass in which empty arrays stand for the long lists. A structured clone keeps the identity of those arrays. */
export interface ShortPass {
  readonly pass: PassInput
  readonly lists: ReadonlyMap<Texts, TextsQuestion>
}

/** A shorter list costs less than a question. */
const fewestTexts = 2 ** 11

const listsOf = new WeakMap<Batch, Texts[]>()

/** Registers the categories of a column. @param batch - The first batch of its table */
export function sendOnce(batch: Batch, texts: Texts): void {
  if (texts.length >= fewestTexts) listsOf.set(batch, [...(listsOf.get(batch) ?? []), texts])
}

export const answerTexts = ({ batch, list }: TextsQuestion): Texts => listsOf.get(batchNamed(batch).batch)![list]

/** Runs on the driver. */
export function withoutLongLists(pass: PassInput): ShortPass {
  const [root, lists] = [rootOf(pass.features), new Map<Texts, TextsQuestion>()]
  const batch = root.kind === 'kept' ? root.splits[0]?.batch : undefined
  const known = batch && listsOf.get(batch)
  if (!known) return { pass, lists }
  const short = replaceLists(pass, (texts) => {
    if (!known.includes(texts)) return texts
    const standIn: Texts = []
    lists.set(standIn, { batch: batch.id, list: known.indexOf(texts) })
    return standIn
  })
  return { pass: short, lists }
}

/** Runs on a worker. */
export async function withLongLists({ pass, lists }: ShortPass): Promise<PassInput> {
  if (lists.size === 0) return pass
  const found = new Map<Texts, Texts>()
  for (const [standIn, question] of lists) {
    const kept = thisWorker.store.textLists(question.batch)
    kept[question.list] ??= (await thisWorker.ask!(question)) as Texts
    found.set(standIn, kept[question.list])
  }
  return replaceLists(pass, (texts) => found.get(texts) ?? texts)
}

function replaceLists(pass: PassInput, replace: (texts: Texts) => Texts): PassInput {
  const inTable = (table: PassInput['table']) => ({ ...table, categories: table.categories?.map((texts) => texts && replace(texts)) })
  const inRecipe = (recipe: Recipe): Recipe => {
    if (recipe.kind === 'prepared') return { ...recipe, of: inRecipe(recipe.of), table: inTable(recipe.table) }
    return 'of' in recipe && recipe.of ? { ...recipe, of: inRecipe(recipe.of) } : recipe
  }
  return { ...pass, table: inTable(pass.table), features: inRecipe(pass.features) }
}
