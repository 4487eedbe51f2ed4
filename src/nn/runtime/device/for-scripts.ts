/** The exports that `scripts/check-gpu/` imports from `dist/`. */
export { interfaceOf } from '../bind-buffers.ts'
export { evaluate } from '../reference.ts'
export { emptyArrays } from './check/on-cpu.ts'
export { DeviceProgram } from './device-program.ts'
export { Mirror } from './mirror.ts'
export { openDevice } from './open-device.ts'
