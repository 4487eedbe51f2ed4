/** The commands of the manual, changed so that they end quickly in the sandbox. */
import { commandLines, commandsIn, type Page } from './pages.ts'
import { withTinyModels } from './sandbox.ts'

/** Less work, and the files and hosts of this machine. */
const lighter: readonly (readonly [RegExp, string])[] = [
  [/ --(epochs|steps|until|repeat) \S+/g, ''],
  [/^(run|compare) /, '$1 --steps 2 '],
  [/^(run (?!.*--resume).*--out .*)/, '$1 --force'],
  [/--steps 2 (--resume)/, '$1'],
  // A search tries two models, of one kind unless the command names others.
  [/ --minutes \S+/, ''],
  [/^(fit (?!.*--estimator [\w-]+( |$))(?!--resume).*)/, '$1 --trials 2'],
  [/^(fit (?!.*--(estimator|time) ).* --trials 2)$/, '$1 --estimator decision-tree'],
  [/^fit .*--estimator random-forest /, '$&--set n-estimators=5 '],
  [/--estimator hist-gradient-boosting /, '$&--set max-iter=5 '],
  [/n-estimators=300/, 'n-estimators=5'],
  [/--episodes 1000/, '--episodes 10'],
  [/--workers 1,16,128,1024/, '--workers 1,16,128'],
  [/--(tokens|max-tokens|image-size) \d+/, '--$1 16'],
  [/--rows \S+/, '--rows 100,200'],
  [/^(run .*(mnist|movielens|ols\/linear|hac\/blobs|ctr|quest|cifar10)) /, '$1 --rows 1000 '],
  [/^(run .*matmul\/normal) /, '$1 --rows 100 '],
  [/^(run .*density) /, '$1 --rows 128 '],
  // After half an epoch, a run would translate all test sentences.
  [/^(run .*multi30k) /, '$1 --rows 320 '],
  // One page of a system runs the network of images, the others a small one.
  [/(--system (?!bsp )\S+ --workload) lenet-5\/mnist/, '$1 mlp/waveform'],
  // The commands for clusters differ in their hosts.
  [/lenet-5\/mnist(?= --fabric (mpi|hybrid) |.* --hosts)/, 'mlp/waveform'],
  [/^(plan .*)(vgg-a-n|resnet-20)\/cifar10(?!.*--planner)/, '$1mlp/waveform'],
  [/^((?:plan|compare|run(?=.*--system auto)) (?:--steps 2 )?--workloads?) (lenet-5|mlp)\/mnist(?!.*--planner)/, '$1 mlp/waveform'],
  [/--fabrics threads,mpi/, '--fabrics threads'],
  [/(^compare .*)--systems bsp,\w+,\w+(?=.*--fault crash)/, '$1--systems bsp'],
  [/--workers 1,2,4/, '--workers 1,2'],
  [/(^compare .*)--systems bsp,ssp,asp,\S+/, '$1--systems bsp,topk'],
  [/(^compare .*)--rows 100,200(?=.*--data)/, '$1--rows 40,80'],
  [/(^compare .*)resnet-20\/cifar10/, '$1mlp/waveform'],
  // Each case of a comparison starts a process.
  [/(^compare .*)--workers (1,2|2,8)( |$)/, '$1--workers 2 '],
  [/--hosts(-from)? \S+/, '--hosts localhost:2'],
  [/--workers 24 --min-workers 8/, '--workers 2 --min-workers 1'],
  // A square grid cannot have two workers, and neither can SEED with a server.
  [/(?<!--system mm-(?:cannon|25d) .*)--workers (16|8|4|"\$SLURM_NTASKS")(?! --set servers)/, '--workers 2'],
  [/--threads-per-process 8/, '--threads-per-process 1'],
  [/\/shared\/runs/, 'runs'],
  [/runs\/\S+ (images|data\/mnist)/, 'mine.onnx $1'],
  [/mine\.onnx measured/, 'iris.onnx measured'],
  [/runs\/(…|my-run|2026\S*)/, 'runs/people'],
  [/^runs runs\/first runs\/second/, 'runs runs/people runs/clients'],
  [/sequence=64/, 'rows=4'],
  [/runs\/coin --environment \S+/, 'runs/pole --environment cart-pole'],
]

/** All command lines of a page. Those of tutti start with `tutti`. */
export function commandsShownOn(page: Page): string[] {
  // The README has commands in a table, too.
  const inCells = page.path === 'README.md' ? Array.from(page.text.matchAll(/\| `(tutti .*?)`/g), ([, line = '']) => line) : []
  const examples = page.path.endsWith('cli.md') ? [...page.text.matchAll(/^Examples:\n((?: {2}.*\n)+)/gm)] : []
  const lines = examples.flatMap(([, block = '']) => commandLines(block).map((line) => line.replace(/\s{2,}.*$/, '')))
  return [...commandsIn(page), ...inCells, ...lines].map((line) => line.replace(/^(npm run -s tutti --|npx tutti) /, 'tutti '))
}

/** The arguments with which a test runs a command line of tutti. */
export function lightArguments(line: string): string[] {
  const text = lighter.reduce((light, [from, to]) => light.replace(from, to), withTinyModels(line.replace(/^tutti /, '')))
  return Array.from(text.matchAll(/"([^"]*)"|(\S+)/g), ([, quoted, plain]) => quoted ?? plain ?? '')
}
