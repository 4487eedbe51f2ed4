/**
 * With `--no-kill`, Slurm keeps a job even if the node of its script is lost, and the other nodes then idle until the time limit. So a
 * shell on each of them requeues the job. It asks Slurm only while the lock is not refreshed.
 */
import { spawn } from 'node:child_process'
import type { DriverFolder } from '../../engine/records/driver-folder.ts'
import { log } from './supervised-driver.ts'
import { withoutGpuRequests } from '../../fabric/mpi/slurm-gpus.ts'

const script = `exec >/dev/null 2>&1
lock=$1 driver=$2
while sleep 5; do
  before=$refreshed
  refreshed=$(date -r "$lock" +%s)
  [ "$refreshed" = "$before" ] || continue
  nodes=$(squeue --noheader --jobs="$SLURM_JOB_ID" --format=%N) && [ -n "$nodes" ] && nodes=$(scontrol show hostnames "$nodes") || continue
  echo "$nodes" | grep -qxF "$driver" && continue
  case $(scontrol show job "$SLURM_JOB_ID") in
    *" Requeue=0"*) scancel "$SLURM_JOB_ID" ;;
    *) scontrol requeue "$SLURM_JOB_ID" ;;
  esac
done`

/** Lets the other nodes of the job watch this one, until the result is disposed. */
export function guardNode(folder: DriverFolder): Disposable | undefined {
  const { SLURM_JOB_NUM_NODES: numNodes = 1, SLURMD_NODENAME: node } = process.env
  const others = Number(numNodes) - 1
  if (others < 1 || node === undefined) return undefined
  const place = [
    `--nodes=${others}`,
    `--ntasks=${others}`,
    '--ntasks-per-node=1',
    `--exclude=${node}`,
    '--mem=0',
    '--gres=none',
    '--chdir=/',
  ]
  const manner = ['--overlap', '--no-kill', '--kill-on-bad-exit=0', '--wait=0', '--mpi=none', '--export=ALL', '--job-name=tutti-guard']
  const srun = spawn('srun', [...place, ...manner, '/bin/sh', '-c', script, 'sh', folder.lockPath, node], {
    stdio: 'ignore',
    env: withoutGpuRequests(),
  })
  const warn = (): void => log(folder, `warning: srun cannot watch node ${node}, so the job will idle if that node is lost`)
  srun.on('error', warn).on('exit', (code) => {
    if (code === 1) warn()
  })
  return { [Symbol.dispose]: () => void srun.kill('SIGKILL') }
}
