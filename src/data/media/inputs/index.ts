import type { InputName } from '../collection.ts'
import type { MediaFile } from '../media-file.ts'
import type { RequestBudget } from '../../request-budget.ts'
import { audio } from './audio.ts'
import { image } from './image.ts'
import type { Decoded, Fitting, InputKind, MediaInput } from './input-kind.ts'
import { video } from './video.ts'

export const inputKinds: Readonly<Record<InputName, InputKind<MediaInput>>> = { audio, image, video }

/** Returns the function that reads and decodes one file. */
export function fileDecoder(input: MediaInput, fitting: Fitting, budget?: RequestBudget): (file: MediaFile) => Promise<Decoded> {
  return inputKinds[input.kind].decoder(input, fitting, budget)
}
