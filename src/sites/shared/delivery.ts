/** The files of a run that the owners receive. A request can name no other file. */
import * as v from 'valibot'
import { label } from './fields.ts'

export const modelFiles = ['model.safetensors', 'model.onnx'] as const
export const reportFile = 'report.html'
export const deliveredFiles = [...modelFiles, 'profile.json', reportFile] as const

export const deliverRequest = v.strictObject({
  task: v.literal('deliver'),
  /** The name of the run folder. */
  name: label,
  files: v.record(v.picklist(deliveredFiles), v.instance(Uint8Array)),
})
