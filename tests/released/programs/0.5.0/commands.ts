/** Commands written for 0.5.0. They run in the folder with the files of that release. */

const pretrained = '../../golden/pretrained'
const customers = 'customers.csv --target stays'
const sales = 'sales.csv --target units --time day --horizon 3 --by shop'

/** The commands that have written the folders in `models/`. */
export const models = {
  pipeline: `fit ${customers} --estimator logistic-regression`,
  ensemble: `fit ${customers} --estimator logistic-regression,hist-gradient-boosting,gaussian-nb --trials 6`,
  clusters: 'fit customers.csv --ignore stays --estimator k-means',
  embedded: `fit reviews.csv --target label --embed ${pretrained}/bert --estimator logistic-regression`,
  forecaster: `fit ${sales} --known price --estimator ridge`,
  ranker: 'fit hits.csv --target grade --task ranking --within query --estimator ridge',
  links: 'fit edges.csv --task links --estimator logistic-regression',
  stream: `stream ${customers} -o stream.csv`,
  network: `run --data ${customers} --model mlp:8 --steps 6`,
  nodes: 'run --data nodes.csv --edges edges.csv --target club --steps 6',
  policy: 'run --environment cart-pole --system rl-ppo --model mlp:8 --steps 4000 --evaluation-episodes 3',
  encoder: `run --model ${pretrained}/bert --data reviews.csv --target label --steps 6`,
  chat: `run --model ${pretrained}/llama --data chats.jsonl --no-template --adapt 2 --steps 6`,
  imported: 'run --model ../0.4.0/imports/encoder --data ../0.4.0/imports/texts.csv --steps 2',
  translator: 'run --data pairs.csv --text en --target de --task text --steps 2',
  words: 'run --data words --steps 2',
  speech: 'run --data words/list.csv --target sentence --task text --steps 2',
  boxes: `run --data photos/annotations.json --steps 2`,
  masks: `run --data photos/masks.csv --target mask --steps 2`,
  clips: 'run --data clips --steps 2',
}

/** The commands whose JSON is recorded. */
export const questions = [
  ...['pipeline', 'ensemble', 'clusters', 'stream', 'network'].map((model) => `predict models/${model} new-customers.csv`),
  'explain models/pipeline new-customers.csv',
  'evaluate models/ensemble customers.csv',
  'predict models/embedded ../0.3.0/texts.csv',
  'predict models/forecaster prices.csv',
  'predict models/ranker hits.csv',
  'predict models/links node-pairs.csv',
  'predict models/nodes nodes.csv',
  'predict models/policy ../0.3.0/observations.csv',
  'predict models/encoder ../0.3.0/texts.csv',
  'evaluate models/chat chats.jsonl',
  'predict models/imported ../0.3.0/texts.csv',
  'evaluate models/translator pairs.csv',
  'predict models/words words',
  'predict models/speech words',
  'evaluate models/boxes photos/annotations.json',
  'evaluate models/masks photos/masks.csv',
  'predict models/clips clips/left/0.avi',
]

/** The models whose runs are continued with `--steps 8`. */
export const continued = ['network', 'nodes', 'encoder', 'chat', 'imported', 'words']

/** The commands that have written the folders in `stopped/`, until a Ctrl-C. The slow link only gives the signal time. */
export const stopped = {
  network: `run --data ${customers} --model mlp:8 --steps 200 --system diloco --workers 2 --set innerSteps=4 --network 20ms:100mb`,
  workload: 'run --workload mlp/waveform --rows 400 --system fl-fedavg --workers 2 --set clients=2 --steps 40 --network 20ms:100mb',
  estimator: `fit ${customers} --estimator hist-gradient-boosting --set maxIter=30 --workers 2 --network 5ms:100mb`,
  search: `fit ${customers} --estimator logistic-regression,decision-tree --trials 12 --workers 1`,
  forecast: `fit ${sales} --estimator ridge,hist-gradient-boosting,random-forest --workers 1`,
}

/** The arguments that have written the folders `comparison` and `suite`. */
export const experiments = {
  comparison: `compare --data ${customers} --model mlp:4 --systems bsp,gbt-hist --fabrics virtual --workers 2 --steps 8 --repeat 1`,
  suite: 'suite run --preset smoke --systems nb-sums',
}
