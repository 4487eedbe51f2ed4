// Runs a workload from the first simulated host, and prints the summary of the run.
import { runWorkload, summarizeRun } from '../../dist/index.js'

console.log(JSON.stringify(summarizeRun(await runWorkload(process.argv[2], JSON.parse(process.argv[3])))))
