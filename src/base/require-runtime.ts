import { ConfigError } from './errors.ts'

/** @throws {ConfigError} in a runtime whose threads cannot be workers */
export function requireRuntime({ bun }: Readonly<Record<string, string | undefined>> = process.versions): void {
  if (bun) throw new ConfigError(`run: Bun cannot start workers — expected Node 26 or newer, got Bun ${bun} (run this with node)`)
}
