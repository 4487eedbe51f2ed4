import type { TrainRun, TrainSpec } from '../dist/index.js'
import type { AnySystem } from 'tutti/systems'

export const features: Readonly<Record<string, Partial<TrainSpec>>>
export function networkFor(system: string, feature: string): Partial<TrainSpec>
export function trainWith(feature: string, more?: Partial<TrainSpec>): Promise<TrainRun>
export const spreadSystems: readonly AnySystem[]
export const refusedFile: string
