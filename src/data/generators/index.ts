import { bathymetry } from './bathymetry.ts'
import { anomalies } from './anomalies.ts'
import { blobs } from './blobs.ts'
import { concepts } from './concepts.ts'
import { ctr } from './ctr.ts'
import { demand } from './demand.ts'
import { density } from './density.ts'
import { friedman } from './friedman.ts'
import type { Generator } from './generator.ts'
import { illConditioned } from './ill-conditioned.ts'
import { led } from './led.ts'
import { linear } from './linear.ts'
import { profiles } from './profiles.ts'
import { logistic } from './logistic.ts'
import { movingBlobs } from './moving-blobs.ts'
import { ringnorm } from './ringnorm.ts'
import { sea, seaDrift } from './sea.ts'
import { shapes } from './shapes.ts'
import { spirals } from './spirals.ts'
import { syntheticDevices } from './synthetic-devices.ts'
import { thresholds } from './thresholds.ts'
import { twonorm } from './twonorm.ts'
import { waveform } from './waveform.ts'

/** Every generator, by its id. */
export const generators = {
  'waveform-21': waveform,
  twonorm,
  ringnorm,
  thresholds,
  'led-24': led,
  spirals,
  blobs,
  concepts,
  'blobs-anomaly': anomalies,
  linear,
  'ill-conditioned': illConditioned,
  friedman,
  bathymetry,
  ctr,
  shapes,
  density,
  sea,
  'sea-drift': seaDrift,
  logistic,
  'moving-blobs': movingBlobs,
  profiles,
  'synthetic-devices': syntheticDevices,
  demand,
} as const satisfies Readonly<Record<string, Generator>>

/** Id of a generator. */
export type GeneratorId = keyof typeof generators
