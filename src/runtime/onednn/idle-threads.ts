import { tellNativeCode } from '../../memory/native-environment.ts'

/**
 * Settings of OpenMP runtimes, read when they are loaded. By default the threads of an operator that has ended spin for milliseconds in wait
 * of the next, and take the processors from ranks and from the other library's threads: a step then takes several times as long. A short
 * while of spinning keeps the way from one primitive to the next short.
 */
const settings = { OMP_WAIT_POLICY: 'passive', GOMP_SPINCOUNT: '2000' } as const

/** Lets idle threads of OpenMP sleep, in this process, unless the environment already says how they wait. */
export function letIdleThreadsSleep(environment: NodeJS.ProcessEnv = process.env): void {
  if (Object.keys(settings).every((name) => environment[name] === undefined)) tellNativeCode(settings)
}
