import { expect, it } from 'vitest'
import { unconnectedTasks } from './resident.ts'

it.each([
  ['srun alone', { SLURM_STEP_NUM_TASKS: '4', SLURM_PROCID: '1' }, 4],
  ['srun --mpi=pmix', { SLURM_STEP_NUM_TASKS: '4', PMIX_RANK: '1' }, 1],
  ['mpirun, whose daemons srun has started', { SLURM_STEP_NUM_TASKS: '4', OMPI_COMM_WORLD_SIZE: '1' }, 1],
  ['the script of a job', { SLURM_NTASKS: '4', SLURM_PROCID: '0' }, 1],
  ['a machine without Slurm', {}, 1],
])('unconnectedTasks counts the tasks started by %s', (_, env, tasks) => {
  expect(unconnectedTasks(env)).toBe(tasks)
})
