import type { RecipeOptions } from './recipe.ts'
import type { Reporter } from '../caller.ts'
import type { TableSettings } from '../read/reading-settings.ts'
import type { LabelOptions } from '../../data/media/sources/source.ts'
import { ownWorkloadId } from './model-flag.ts'
import { shownText } from '../../base/text/fault-text.ts'

/** The options of a run on the user's file. */
export interface OwnSettings extends TableSettings, LabelOptions, Omit<RecipeOptions, 'id' | 'note' | 'findsNoAnswers'> {
  /** A table, a collection of files, or an address. */
  readonly data?: string
  /** A list of edges between the rows. */
  readonly edges?: string
  /** The name of a built-in model, a module, or a trained model. */
  readonly model?: string
  /** With false, each prompt and its answer are joined without the chat template. */
  readonly template?: boolean
}

/** Only runs accept the task `text`. Readers never get it, so their types lack it. */
export const isTextTask = ({ task }: { readonly task?: string | undefined }): boolean => task === 'text'

export function recipeOptions(settings: OwnSettings, output: Reporter): RecipeOptions {
  return { ...settings, id: ownWorkloadId(settings), note: (text) => output.note(shownText(text)) }
}
