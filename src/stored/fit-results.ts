/** The files beside a model that describe its rows and its fit. */
import { CheckpointError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'

export const profileFormat: Format = { kind: 'tutti-profile', version: 1 }

/** 0.3.0 saved no rare rows. */
const withRareRows = (background: Plain): Plain => ({ rare: [], ...background })

export const backgroundFormat: Format = { kind: 'tutti-background', version: 1, migrations: [{ upTo: 1, migrate: withRareRows }] }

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
