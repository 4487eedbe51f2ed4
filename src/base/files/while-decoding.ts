import { DataError, TuttiError } from '../errors.ts'
import { brief, faultText, shownText } from '../text/fault-text.ts'

const damagedOnnx = (cause: Error): Error =>
  new DataError(
    faultText('import: the model is damaged', 'a consistent graph and metadata', brief(cause.message), 'copy or save it again'),
    {},
    cause,
  )

/**
 * Builds a model from a file, and turns every failure into one line. A file without a checksum can be valid in its format and still
 * describe no model, so any step of `build` may fail, or quote any text.
 * @param damaged - Makes the error for a failure that the model's code does not expect (default: the error for ONNX)
 */
export function whileDecoding<Model>(build: () => Model, damaged = damagedOnnx): Model {
  try {
    return build()
  } catch (error) {
    if (!(error instanceof Error) || 'syscall' in error) throw error
    if (!(error instanceof TuttiError)) throw damaged(error)
    error.message = shownText(brief(error.message))
    throw error
  }
}
