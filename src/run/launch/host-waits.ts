import { ConfigError } from '../../base/errors.ts'

/** The waits in ms. A variable such as `TUTTI_HOSTS_POLL_MS` replaces each; docs/hosts.md explains them. */
const defaultMs = { POLL: 5000, STABLE: 10_000, WAIT: 600_000, PAUSE: 60_000, PROGRAM: 30_000 } as const

/** @throws {ConfigError} if the variable is not a time that a timer accepts */
export function waitMs(name: keyof typeof defaultMs): number {
  const variable = `TUTTI_HOSTS_${name}_MS`
  const ms = Number(process.env[variable] || defaultMs[name])
  if (ms >= 0 && ms < 2 ** 31) return ms
  throw new ConfigError(`${variable}: not a time — expected 0 to ${2 ** 31 - 1} ms, got ${JSON.stringify(process.env[variable])}`)
}

/** Checks all these variables, because some are first read after a loss. */
export function requireWaits(): void {
  for (const name in defaultMs) waitMs(name as keyof typeof defaultMs)
}
