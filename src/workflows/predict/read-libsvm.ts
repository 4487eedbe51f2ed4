import type { Dataset } from '../../data/dataset.ts'
import { type FileFault, fileFault } from '../../data/files/file-fault.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import type { ReadContext } from '../../data/read-context.ts'
import type { LibsvmOptions } from '../../data/readers/libsvm.ts'
import { readLibsvm } from '../../data/readers/read-file.ts'
import { DataError } from '../../base/errors.ts'
import { unusedQids } from '../../data/readers/libsvm-queries.ts'

/**
 * Reads LIBSVM rows with as many columns as the model has. The model does not record whether its columns were numbered from 0 or 1, so a
 * guess is reported.
 */
export async function readForModel(
  path: string,
  options: LibsvmOptions & { readonly dims: number },
  context: ReadContext,
): Promise<Dataset> {
  const dataset = await readLibsvm(path, { ...options, target: 'none' }, context).catch((error: unknown) => {
    if (!(error instanceof DataError) || error.details['what'] !== 'an index is too large') throw error
    throw fileFault({ ...(error.details as unknown as FileFault), mend: 'remove the columns that the model was not trained on' }, error)
  })
  const assumed = dataset.assumed?.filter((each) => each.text !== unusedQids)
  if (dataset.source?.options['indexBase'] !== undefined) return changeDataset(dataset, { assumed })
  const text = 'indices are counted from 1, because none is 0 (use --index-base 0 if the training file counted from 0)'
  return changeDataset(dataset, { assumed: [{ kind: 'numbers', text }] })
}
