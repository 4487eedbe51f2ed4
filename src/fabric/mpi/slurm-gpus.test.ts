import { expect, it } from 'vitest'
import { gpusInJob } from './slurm-gpus.ts'

it('counts the GPUs of each node, with and without their models', () => {
  const details = `JobId=7 JobName=tutti-run
   NumNodes=5 NumCPUs=20 JOB_GRES=gpu:9
     Nodes=g[1-2] CPU_IDs=0-3 Mem=0 GRES=gpu:2(IDX:0-1)
     Nodes=mixed CPU_IDs=0-3 Mem=0 GRES=gpu:a100:1(IDX:0),gpu:2080ti:2(IDX:1,3),shard:8(4/4,4/4)
     Nodes=plain CPU_IDs=0-3 Mem=0 GRES=gpu(CNT:2)
     Nodes=none CPU_IDs=0-3 Mem=0 GRES=`
  expect(gpusInJob(details).map(({ name, slots }) => `${name}:${slots}`)).toEqual(['g1:2', 'g2:2', 'mixed:3', 'plain:2'])
})
