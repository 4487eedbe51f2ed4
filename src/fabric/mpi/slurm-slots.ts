/** The numbers in a list of Slurm: `4(x2),3` are 4, 4 and 3. */
function expandCounts(list = ''): number[] {
  return [...list.matchAll(/(\d+)(?:\(x(\d+)\))?/g)].flatMap(([, count, times = 1]) => Array<number>(Number(times)).fill(Number(count)))
}

/** The tasks on each node of the allocation. Open MPI takes them as its slots. */
export const slurmTasks = (env: NodeJS.ProcessEnv = process.env): number[] => expandCounts(env['SLURM_TASKS_PER_NODE'])

/** The workers that fit on each node of the allocation: one for each CPU of its tasks, or of the node if the job asked for no tasks. */
export function slurmSlots(env: NodeJS.ProcessEnv = process.env): number[] {
  const [tasks, cpus] = [slurmTasks(env), expandCounts(env['SLURM_JOB_CPUS_PER_NODE'])]
  const hasTasks = (env['SLURM_NTASKS'] ?? env['SLURM_NTASKS_PER_NODE']) !== undefined
  return hasTasks || cpus.length === 0 ? tasks.map((count) => count * Number(env['SLURM_CPUS_PER_TASK'] ?? 1)) : cpus
}
