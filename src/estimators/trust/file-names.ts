import type { Dataset } from '../../data/dataset.ts'
import { evenSample, fileNouns, inputNameOf } from '../../data/media/collection.ts'
import { columnKinds } from '../../data/preprocessing/column-kinds.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import type { Warning } from './warning.ts'

/** A path often contains the class of its file, so a model of the paths seems perfect. A column that the user declares as text is meant so. */
export function fileNameWarnings(data: Dataset): Warning[] {
  const { categories = [], declared, featureNames } = data
  return categories.flatMap((words, at): Warning[] => {
    const [kind, ...others] = evenSample(words ?? [], 10).map(inputNameOf)
    if (!kind || !others.every(Boolean) || declared?.[at] === 'text' || columnKinds(tableOf(data))[at].kind === 'id') return []
    const column = featureNames?.[at] ?? String(at)
    const fix = `Leave it out with --ignore, or learn from the files with tutti run --model media-cnn, or with data.readCollection.`
    const message = `${column} names ${fileNouns[kind]}s, but the model reads only their paths. If these give the target away, the score is too good. ${fix}`
    return [{ code: 'leak', column, message }]
  })
}
