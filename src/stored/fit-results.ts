/** The files beside a model that describe its rows and its fit. */
import { CheckpointError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'

/** Up to 0.5.0, a profile had rare categories and exact extremes. */
const asExact = (profile: Plain): Plain => ({ ...profile, isExact: true })

export const profileFormat: Format = { kind: 'tutti-profile', version: 2, migrations: [{ upTo: 1, migrate: asExact }] }

/** 0.3.0 saved no rare rows. */
const withRareRows = (background: Plain): Plain => ({ rare: [], ...background })

/** Up to 0.5.0, the rows were training rows. */
const asReal = (background: Plain): Plain => ({ ...background, isReal: true })

export const backgroundFormat: Format = {
  kind: 'tutti-background',
  version: 2,
  migrations: [
    { upTo: 1, migrate: withRareRows },
    { upTo: 1, migrate: asReal },
  ],
}

/** tutti only writes it. */
export const leaderboardFormat: Format = { kind: 'tutti-leaderboard', version: 1 }

/** 0.4.0 did not time the stages. */
const withStages = (saved: Plain): Plain => ({ ...saved, facts: { stages: [], ...saved['facts'] } })

export const autofitFormat: Format = {
  kind: 'tutti-autofit',
  version: 1,
  migrations: [{ upTo: 1, migrate: withStages }],
  Fault: CheckpointError,
}
