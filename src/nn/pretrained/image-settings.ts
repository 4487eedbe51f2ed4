/** Reads how a pretrained model expects its images: from `preprocessor_config.json`, or from the `pretrained_cfg` of timm. */
import { faultText } from '../../base/text/fault-text.ts'
import { type ImageResize, longestSide, resizeKind } from '../../data/image-resize.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import type { Source } from './architectures/architecture.ts'
import { readSettings, Settings, useOnnx } from './settings.ts'

/** The preprocessing of a model for images. */
export interface ImageSettings {
  readonly resize: ImageResize
  /** For each channel. The model subtracts `mean` from pixels of 0 to 1, and divides by `std`. */
  readonly mean: readonly number[]
  readonly std: readonly number[]
}

const halves = [0.5, 0.5, 0.5]

/** The image processors of transformers, with the values that their files may leave out. */
const processors = {
  ViT: { size: 224, resample: 2, crops: false, mean: halves, std: halves },
  ConvNext: { size: 384, resample: 3, crops: false, mean: halves, std: halves },
  Bit: { size: 224, resample: 3, crops: true, mean: [0.48145466, 0.4578275, 0.40821073], std: [0.26862954, 0.26130258, 0.27577711] },
} as const

type Processor = keyof typeof processors

/**
 * Reads `preprocessor_config.json`.
 * @param usual - The processor of the architecture, for a file that names none
 * @throws {DataError} if the file is missing, or describes steps that tutti does not have
 */
export async function readProcessor({ folder, config }: Source, usual: Processor): Promise<ImageSettings> {
  config.only('num_channels', 3)
  const file = await readSettings(folder, 'preprocessor_config.json')
  if (file === undefined) {
    const what = `${folder.origin.name} does not say how to resize images`
    throw new DataError(faultText(what, 'preprocessor_config.json', 'no such file', 'save it with image_processor.save_pretrained'))
  }
  const named = file.value('image_processor_type') ?? file.json['feature_extractor_type'] ?? usual
  const type = typeof named === 'string' ? named.replace(/(ImageProcessor|FeatureExtractor).*/, '') : named
  const processor = new Settings(file.where, { image_processor_type: type }).choice('image_processor_type', 'ViT', 'ConvNext', 'Bit')
  const defaults = processors[processor]
  file.only('do_resize', true)
  file.only('do_pad', false)
  const resample = file.get('resample', { expected: '2 or 3', fits: (code) => code === 2 || code === 3 }, defaults.resample, useOnnx)
  const resize = checked(file, { ...sizesOf(file, processor), filter: resample === 2 ? 'bilinear' : 'bicubic' })
  const brightest = 255 * (file.flag('do_rescale', true) ? file.get('rescale_factor', kinds.positive, 1 / 255) : 1)
  const normalises = file.flag('do_normalize', true)
  const mean = normalises ? perChannel(file, 'image_mean', kinds.number, defaults.mean) : [0, 0, 0]
  const std = normalises ? perChannel(file, 'image_std', kinds.positive, defaults.std) : [1, 1, 1]
  return { resize, mean: mean.map((value) => value / brightest), std: std.map((value) => value / brightest) }
}

function sizesOf(file: Settings, processor: Processor): Pick<ImageResize, 'size' | 'scaleTo'> {
  const defaults = processors[processor]
  const scaleTo = sideIn(file, 'size', defaults.size, file.flag('default_to_square', processor === 'ViT'))
  if (processor === 'ConvNext' && typeof scaleTo === 'number') {
    file.only('do_center_crop', false)
    const size = [scaleTo, scaleTo] as const
    // From 384 pixels on, this processor stretches the whole image.
    return { size, scaleTo: scaleTo < 384 ? Math.floor(scaleTo / file.number('crop_pct', 0.875)) : size }
  }
  if (typeof scaleTo !== 'number' && !file.flag('do_center_crop', defaults.crops)) return { size: scaleTo, scaleTo }
  // Without a crop, the size of the input would depend on the image.
  file.get('do_center_crop', { expected: 'true', fits: (crops) => crops === true }, defaults.crops, useOnnx)
  return { size: sideIn(file, 'crop_size', 224, true) as ImageResize['size'], scaleTo }
}

/** Reads a size, which is either the shorter side or `[height, width]`. @param isSquare - Whether a single number means both sides */
function sideIn(file: Settings, key: string, otherwise: number, isSquare: boolean): ImageResize['scaleTo'] {
  const sides = (value: unknown): unknown => {
    if (!kinds.object.fits(value)) return isSquare && typeof value === 'number' ? [value, value] : value
    const { height, width, shortest_edge, longest_edge } = value as Readonly<Record<string, unknown>>
    return longest_edge ? undefined : (shortest_edge ?? [height, width])
  }
  const fits = (value: unknown): boolean => [sides(value)].flat().every(kinds.count.fits)
  return sides(file.get(key, { expected: 'height and width, or shortest_edge', fits }, otherwise, useOnnx)) as ImageResize['scaleTo']
}

/** Reads the `pretrained_cfg` in the `config.json` of timm. Older files have its values at the top. */
export function readTimmSettings(config: Settings): ImageSettings {
  const own = config.value('pretrained_cfg') ? new Settings(config.where, config.get('pretrained_cfg', kinds.object)) : config
  const isSquare = (value: unknown): boolean =>
    Array.isArray(value) && value[0] === 3 && kinds.count.fits(value[1]) && value[1] === value[2]
  const [, side] = own.get<readonly [3, number]>('input_size', { expected: '[3, side, side]', fits: isSquare }, undefined, useOnnx)
  const scaled = Math.floor(side / own.number('crop_pct', 0.875))
  const resize = checked(own, {
    size: [side, side],
    scaleTo: own.choice('crop_mode', 'center', 'squash') === 'center' ? scaled : [scaled, scaled],
    filter: own.choice('interpolation', 'bicubic', 'bilinear'),
    rounding: 'even',
  })
  return { resize, mean: perChannel(own, 'mean', kinds.number), std: perChannel(own, 'std', kinds.positive) }
}

function perChannel(file: Settings, key: string, kind: Kind, otherwise?: readonly number[]): readonly number[] {
  const fits = (value: unknown): boolean => (Array.isArray(value) ? value.length === 3 && value.every(kind.fits) : kind.fits(value))
  const value = file.get<number | readonly number[]>(key, { expected: `${kind.expected} for each of 3 channels`, fits }, otherwise)
  return typeof value === 'number' ? [value, value, value] : value
}

function checked({ where }: Settings, resize: ImageResize): ImageResize {
  if (resizeKind.fits(resize)) return resize
  const got = `${[resize.size].flat().join(' × ')} from ${[resize.scaleTo].flat().join(' × ')}`
  throw new DataError(
    faultText(`${where}: the crop cannot be used`, `one inside a resized image of at most ${longestSide} pixels`, got, useOnnx),
  )
}

/**
 * Applies the user's `imageSize`. The crop keeps the same share of each image.
 * @param smallest - The smallest side that the architecture can read
 * @throws {ConfigError} if the size is out of range
 */
export function withImageSize(settings: ImageSettings, { folder, options: { imageSize } }: Source, smallest: number): ImageSettings {
  if (imageSize === undefined) return settings
  const { size, scaleTo } = settings.resize
  const scaled = (side: number, kept: number): number => Math.floor((side * imageSize) / kept)
  const resize: ImageResize = {
    ...settings.resize,
    size: [imageSize, imageSize],
    scaleTo: typeof scaleTo === 'number' ? scaled(scaleTo, Math.min(...size)) : [scaled(scaleTo[0], size[0]), scaled(scaleTo[1], size[1])],
  }
  if (imageSize >= smallest && imageSize <= largestSize && resizeKind.fits(resize)) return { ...settings, resize }
  const what = `${folder.origin.name}: imageSize is out of range`
  throw new ConfigError(faultText(what, `${smallest} to ${largestSize}`, imageSize, `leave it out for the default, ${size[0]}`))
}

const largestSize = 1024
