/** The scripts that start Slurm on test hosts. It uses no cgroups, so it neither limits memory nor finds processes that left their parent. */
import { randomUUID } from 'node:crypto'
import { shellWord } from '../../src/base/text/shell-word.ts'

const mungeKey = randomUUID()

const configuration = ([controller, ...nodes]: readonly string[]): string => `ClusterName=test
SlurmctldHost=${controller}
SlurmUser=slurm
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/lib/slurm/slurmd
SlurmctldLogFile=/var/log/slurm/slurmctld.log
SlurmdLogFile=/var/log/slurm/slurmd.log
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
SchedulerParameters=sched_interval=1,batch_sched_delay=0
MpiDefault=none
GresTypes=gpu
ReturnToService=2
SlurmdTimeout=10
MinJobAge=3600
# A requeued job waits this long, in s.
AuthInfo=cred_expire=5
NodeName=${nodes.join()} CPUs=4 RealMemory=4000 Gres=gpu:3
PartitionName=all Nodes=ALL Default=YES State=UP`

/** @param hosts - The controller, and then the nodes */
export function slurmDaemons(host: string, hosts: readonly string[], isFirstBoot: boolean): string {
  const configure = `echo ${shellWord(configuration(hosts))} >/etc/slurm/slurm.conf
echo 'Name=gpu File=/dev/nvidia[0-2]' >/etc/slurm/gres.conf
echo CgroupPlugin=cgroup/v1 >/etc/slurm/cgroup.conf
echo ${mungeKey} | install -o munge -g munge -m 400 /dev/stdin /etc/munge/munge.key`
  return `${isFirstBoot ? configure : ''}
# The GPUs are made up.
for gpu in 0 1 2; do ln -sf null /dev/nvidia$gpu; done
install -d -o munge -g munge /run/munge
setpriv --reuid munge --regid munge --init-groups munged --force
${host === hosts[0] ? 'slurmctld' : isFirstBoot ? 'slurmd' : 'slurmd -b'}`
}

export const awaitNodes = (count: number): string => `for try in {1..300}; do
  [ "$(sinfo -h -t idle -o %D)" != ${count} ] || exit 0
  sleep 0.2
done
sinfo
exit 1`
