/**
 * Idle MPI processes that wait for the next run, as the threads of launchers/resting-threads.ts do. Starting them costs ten times as much
 * as a tiny run. Only the tests turn this on, because idle processes hold their memory, and delay the end of a program that does not
 * call `process.exit`. Their lifelines end them when this process ends.
 * The same switch keeps the process of a comparison's case, and keeps more threads for longer.
 */

/** The processes of one mpirun, or the process of a case. */
export interface RestingWorld {
  /** A run can use only a world that was started with the same settings. */
  readonly settings: string
  isAlive(): boolean
  end(): void
}

/** How long an idle world is kept, in ms. */
const restMs = 120_000
const maxWorlds = 4

/** The world that has rested longest comes first. */
const resting = new Map<RestingWorld, NodeJS.Timeout>()
let isOn = false

/** Sets whether later runs share their processes. `false` also ends the idle ones. */
export function shareWorlds(on: boolean): void {
  isOn = on
  if (!on) for (const world of resting.keys()) endWorld(world)
}

export function sharesWorlds(): boolean {
  return isOn
}

/** Returns an idle world with these settings, if there is one. */
export function wakeWorld(settings: string): RestingWorld | undefined {
  for (const world of resting.keys()) if (!world.isAlive()) endWorld(world)
  const world = [...resting.keys()].find((each) => each.settings === settings)
  if (world !== undefined) forget(world)
  return world
}

/** Keeps the world of a successful run for another one. */
export function restWorld(world: RestingWorld): void {
  resting.set(world, setTimeout(endWorld, restMs, world))
  for (const oldest of resting.keys()) if (!isOn || resting.size > maxWorlds) endWorld(oldest)
}

function endWorld(world: RestingWorld): void {
  forget(world)
  world.end()
}

function forget(world: RestingWorld): void {
  clearTimeout(resting.get(world))
  resting.delete(world)
}
