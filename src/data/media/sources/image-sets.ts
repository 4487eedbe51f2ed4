/** Pascal VOC lists the images of each set in a text file, once for the boxes and once for the masks. */
import { basename, dirname, join } from 'node:path'
import { listed } from '../../../base/text/fault-text.ts'
import { linesIn, type SetName, type SourceOptions, withoutEnding } from './source.ts'

/** A later list overrules an earlier one, because `trainval` has the images of `train` and `val`. */
const lists = { 'trainval.txt': 'train', 'train.txt': 'train', 'val.txt': 'validation', 'test.txt': 'test' } as const
/** These lists say which images show one class. */
const ofClass = /_(train|val|trainval|test)\.txt$/

/** @param files - Relative to the folder @returns the set of an image, if a list names it */
export function listedSets(folder: string, files: readonly string[], task: 'Main' | 'Segmentation', note: SourceOptions['note']) {
  const own = files.filter((file) => dirname(file).endsWith(join('ImageSets', task)) && file.endsWith('.txt'))
  const sets = new Map<string, SetName>()
  for (const [name, set] of Object.entries(lists))
    for (const file of own.filter((each) => basename(each) === name)) for (const image of linesIn(join(folder, file))) sets.set(image, set)
  const unused = own.filter((file) => !Object.hasOwn(lists, basename(file)) && !ofClass.test(file))
  if (unused.length > 0) note(`these lists of images are not used: ${listed(unused)} (to use one, name it train.txt, val.txt or test.txt)`)
  return (image: string): SetName | undefined => sets.get(withoutEnding(basename(image)))
}
