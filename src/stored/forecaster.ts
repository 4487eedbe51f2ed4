/** The metadata in the safetensors file of a forecaster. Its entry `forecaster` is JSON. */
import { CheckpointError } from '../base/errors.ts'
import { type Format, metadataFields, type Plain } from './format.ts'

/** 0.4.0 had no known columns, adjusted no series, and gave all of them one timeline for ever. */
function unadjustedContent({ setup: { lag, ...setup }, series, ...content }: Plain): Plain {
  const reading = { targetFormat: {}, areKeysExact: false, knownColumns: [], gaps: 'unknown', keepsTimeline: true }
  return {
    ...content,
    setup: { ...reading, ...setup, unadjusted: { lag } },
    series: series.map((each: Plain) => ({ ...each, timeline: 0 })),
    timelines: [setup.timeline],
  }
}

/** 0.5.0 marked its own files with `rules`, and did not use `lag`. It checks no version, so only the new name of the entry stops it. */
function forecasterFrom1({ content: text, ...metadata }: Plain): Plain {
  const content = JSON.parse(text)
  const { rules, lag: _, ...setup } = content.setup
  return { ...metadata, forecaster: JSON.stringify(rules ? { ...content, setup } : unadjustedContent(content)) }
}

/** The widths of version 2 were calibrated for intervals that do not look for a rise of the noise. */
function forecasterFrom2(metadata: Plain): Plain {
  const content = JSON.parse(metadata['forecaster'])
  return { ...metadata, forecaster: JSON.stringify({ ...content, setup: { ...content.setup, hasSteadyNoise: true } }) }
}

export const forecasterFormat: Format = {
  kind: 'tutti-forecaster',
  version: 3,
  migrations: [
    { upTo: 1, migrate: forecasterFrom1 },
    { upTo: 2, migrate: forecasterFrom2 },
  ],
  fields: metadataFields,
  Fault: CheckpointError,
}

/** The result of one piece of work, in the checkpoint of an unfinished forecast. */
export const forecastStepFormat: Format = { kind: 'tutti-forecast-step', version: 1, Fault: CheckpointError }

/** The names of these files are hashes that include the release which introduced them. */
export const stepSalt = '0.5.0'
