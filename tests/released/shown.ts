/** What the manual of 0.5.0 shows in its pages, its examples and `--help`. Add the new names of each release, and never delete one. */

// `npm run types` checks these.
export type {
  Comparison,
  Dataset,
  Environment,
  EnvironmentSpec,
  Figure,
  FitOptions,
  ForecastOptions,
  ForecastResult,
  ForecastRow,
  Forecaster,
  GameSpec,
  Group,
  GroupTable,
  LoadOptions,
  LoadedModel,
  Policy,
  PredictOptions,
  Prediction,
  Rows,
  RunEvent,
  TrainSpec,
} from 'tutti'
export type { Claim, Phase, Program, Site } from 'tutti/systems'

/** The values of each entry and namespace. */
export const values = {
  tutti: `
    ALS AdaBoostClassifier AdaBoostRegressor AgglomerativeClustering AssociationRules CalibratedClassifierCV
    ClusteredTreesClassifier ColumnTransformer CountVectorizer DBSCAN DecisionTreeClassifier DecisionTreeRegressor DummyClassifier
    DummyRegressor ElasticNet ExtraTreesClassifier ExtraTreesRegressor FuzzyCMeans GaussianMixture GaussianNB
    GradientBoostingClassifier GradientBoostingRegressor GridSearchCV GroupKFold HalfSpaceTrees HalvingGridSearchCV
    HalvingRandomSearchCV HistGradientBoostingClassifier HistGradientBoostingRegressor HoeffdingTreeClassifier IncrementalPCA
    IsolationForest KBinsDiscretizer KFold KMeans KNNImputer KNeighborsClassifier KNeighborsRegressor LabelEncoder
    LabelPropagation LabelSpreading Lasso LinearRegression LinearSVC LinearSVR LogisticRegression MLPClassifier MLPRegressor
    MatrixFactorization MinMaxScaler MiniBatchKMeans MultinomialNB Normalizer OneHotEncoder OnnxModel OrdinalEncoder PCA Pipeline
    PolynomialFeatures RFE RandomForestClassifier RandomForestRegressor RandomizedSearchCV Ridge RobustScaler SGDClassifier
    SGDRegressor SVC SVR SelectKBest SelfTrainingClassifier SimpleImputer StackingClassifier StackingRegressor StandardScaler
    StratifiedKFold StreamModel StringEncoder TargetEncoder TextEmbedder TfidfVectorizer TimeSeriesSplit TrainedModel TruncatedSVD
    TuttiError VotingClassifier VotingRegressor associationRules autofit charts chi2 compare countWords crossValScore
    crossValidate data defineStatisticSystem defineSystem driftWarnings explain fClassif fRegression fit fitWarnings
    frequentItemsets holdOut load loadEstimator loadModel loadPolicy loadPretrained loadSystem loguniform matmul metrics
    mutualInfoClassif mutualInfoRegression nn openGroup optim option partialDependence permutationImportance plan planners
    predictFile profileOf randint readBackground readProfile readRun recommendTexts rowsToLabel runWorkload schedule searchHistory
    stream summarizeRun train trainTestSplit uniform`,
  'tutti.charts': `
    calibration confusionMatrix importances leaderboard precisionRecallCurve predictedAgainstTrue residuals rocCurve`,
  'tutti.data': `
    blocks fromArrays fromAsyncIterable fromRecords generate imputeMean labelledRows load readBaskets readCollection readCsv
    readEdges readFile readIdx readLibsvm sparseOf split standardise take windows`,
  'tutti.metrics': `
    accuracyScore adjustedMutualInfoScore adjustedRandScore averagePrecisionScore balancedAccuracyScore bleuScore
    classificationReport confusionMatrix f1Score logLoss meanAbsoluteError meanSquaredError mutualInfoScore ndcgScore
    normalizedMutualInfoScore precisionRecallCurve precisionRecallFscoreSupport precisionScore r2Score recallScore report
    rocAucScore rocCurve rootMeanSquaredError silhouetteScore`,
  'tutti.nn': `
    abs actorCritic adapt add albert alexnet alexnetGrouped alexnetNarrow attend avgPool batchNorm carry carryOut cnn3d concat
    conv2d conv3d convTranspose2d ctrNetwork dense div dqn dropout embedding exp exportOnnx flatten freeze gcn gelu globalAvgPool
    graphSage groupNorm gru gruLm importOnnx inceptionNarrow inceptionV4 init instanceNorm isPadding layerNorm leakyRelu lenet5
    log logSoftmax lstm lstmLm matrixFactorisation max maxPool mean merge mlp mobileNetV2 model mul multiHeadAttention neighbours
    parameter positions relu relu6 replaceHead resAttNet3d reshape resnet resnetCifar rows sampledGcn scale seq2seq share sigmoid
    silu slice smallCnn softmax squashedGaussian sub sum tanh transformerBlock transformerEncoder transformerLm transformerSeq2seq
    transpose unet upsample vgg vggNarrow wideResnet`,
  'tutti.optim': 'adagrad adam adamW lamb lars lbfgs rmsprop sgd',
  'tutti.planners': 'networkLayers spreadLayers',
  'tutti.schedule': 'constant cosine inverseSqrt polynomial step warmup',
  'tutti/systems': `
    AbortError BackendError CheckpointError CollectiveTimeoutError ConfigError Consensus DTypeError DataError DivergedError
    LocalTraining MemoryError Network NotFittedError PeerLostError Pool ProtocolError RankFailedError ShapeError StorageError
    TaskQueue Tokens TransportError TuttiError applyUpdate averageParameters blockRange bytesSent combine computeGradients
    defineClaim defineInput defineMessages defineRecord defineRoleSystem defineStatisticSystem defineStreamSystem defineSystem
    epsilonOf every finalScore learnedDistance learningIn mapReduce mapReduceJob noiseFor on option overlay phasedProgram
    provenLinks pushAndPull receiveMaskedSum repeat replacedTag rl runTasks secretSum sendMasked sendToNeighbours shuffleByKey
    statisticProgram sumCodes sumGradients token trainingProgram waitFor`,
  'tutti/systems.option': 'boolean broker choice integer number text',
  'tutti/systems.rl': 'ActorLines LearnerLine allGoOn environmentOf ladderEpsilon modelOf nStepReturns vTrace',
}

export const flags = {
  tutti: '--version -V',
  'tutti fit': `
    --by --categorical --data --dates --decimal --detach --detect --dtype --duplicates --embed --embed-columns --encoding
    --epsilon --estimator --fabric --fault --force --gaps --group --guess-types --header-row --holidays --horizon --hosts
    --hosts-from --ignore --json --known --max --memory --metric --min --min-workers --minutes --missing-values --mpirun-arg
    --network --no-ensemble --no-kit --no-refit --numeric --out --ports --positive --query --quiet --reproducible --restarts
    --resume --resume-or-start --rows --save --seed --set --sheet --split --step --system --system-set --target --task --test
    --text --threads-per-process --time --timeout-ms --trials --weight --within --workers --zones`,
  'tutti run': `
    --adapt --backend --categorical --checkpoint-every-seconds --config --costs --data --dates --decimal --detach --detect
    --device --driver --dtype --edges --encoding --environment --epochs --epsilon --evaluate-every --evaluation-episodes --fabric
    --fault --force --freeze --global-batch-size --grad-clip-norm --grad-clip-value --group --guess-types --header-row --hosts
    --hosts-from --ignore --image-size --intra-op-threads --json --keep-best --last-batch --learning-rate --loss --max-tokens
    --memory --micro-batches --min-workers --missing-values --model --momentum --mpirun-arg --network --no-augment --no-kit
    --no-template --numeric --optimizer --out --partition --patience --ports --precision --query --quiet --reproducible --restarts
    --resume --resume-or-start --rows --schedule --seed --set --sheet --split --standby --steps --system --target --task --text
    --threads-per-process --timeout-ms --until --validation --warmup --weight-decay --workers --workload --zones`,
  'tutti predict': `
    --batch-size --chart --dates --decimal --delimiter --device --encoding --exact --fabric --header-row --horizon --hosts
    --hosts-from --image-size --index-base --input --json --keep --keep-all --level --max-tokens --min-score --min-workers
    --missing-values --mpirun-arg --no-header --no-kit --no-template --output --ports --probability-of --query --quiet --restarts
    --scale --seed --sheet --shift --target --temperature --text --threads-per-process --timeout-ms --tokens --top --top-k
    --values --workers -o`,
  'tutti evaluate': `
    --dates --decimal --delimiter --encoding --epsilon --fabric --generate --group --header-row --hosts --hosts-from --index-base
    --json --min-workers --missing-values --mpirun-arg --no-header --no-kit --out --ports --query --quiet --restarts --rows
    --scale --sheet --shift --target --test --text --threads-per-process --timeout-ms --tokens --weight --workers`,
  'tutti explain': `
    --background --by --class --dates --decimal --delimiter --encoding --exact --fabric --header-row --hosts --hosts-from
    --index-base --json --keep --method --min-workers --missing-values --mpirun-arg --no-header --no-kit --output --ports --query
    --quiet --restarts --rows --scale --sheet --shift --target --threads-per-process --timeout-ms --top --trainings --workers -o`,
  'tutti serve': `
    --batch-size --horizon --host --image-size --json --level --max-tokens --min-score --name --no-template --port
    --probability-of --quiet --seed --temperature --text --tokens --top --top-k --values`,
  'tutti runs': '--follow --json --quiet --stop',
  'tutti export': '--adapter --base --json --names --output --quiet -o',
  'tutti data': '',
  'tutti data list': '--json --quiet',
  'tutti data show': `
    --categorical --dates --decimal --detect --dtype --encoding --guess-types --header-row --ignore --json --missing-values
    --numeric --query --quiet --sheet --target --text --zones`,
  'tutti data fetch': '--json --quiet',
  'tutti compare': `
    --backend --categorical --checkpoint-every-seconds --config --costs --data --dates --decimal --detach --detect --device
    --driver --dtype --encoding --environment --epochs --evaluate-every --evaluation-episodes --fabrics --fault --force --forecast
    --format --global-batch-size --grad-clip-norm --grad-clip-value --guess-types --header-row --hosts --ignore --intra-op-threads
    --json --keep-best --last-batch --learning-rate --memory-limit --micro-batches --minutes --missing-values --model --momentum
    --mpirun-arg --network --no-kit --numeric --optimizer --out --partition --patience --ports --precision --query --quiet --reach
    --repeat --reproducible --restarts --resume --retry-failed --rows --schedule --set --sheet --split --steps --systems --target
    --task --text --threads-per-process --timeout-ms --until --validation --warmup --weight-decay --worker-batch-size --workers
    --workloads --zones`,
  'tutti plan': `
    --adapt --all --backend --categorical --data --dates --decimal --detect --driver --dtype --encoding --fabric --freeze
    --global-batch-size --guess-types --header-row --hosts --hosts-from --ignore --image-size --intra-op-threads --json --loss
    --max-tokens --memory --micro-batches --missing-values --model --mpirun-arg --network --no-kit --no-template --numeric
    --planner --ports --precision --query --quiet --rows --sheet --split --target --task --text --threads-per-process --workers
    --workload --zones`,
  'tutti systems': '--family --json --quiet',
  'tutti workloads': '--json --quiet',
  'tutti suite': '',
  'tutti suite run': `
    --detach --dry-run --hosts --json --minutes --no-kit --out --part --ports --preset --quiet --redo --retry-failed --retry-noisy
    --systems --workloads`,
  'tutti suite report': '--against --format --json --out --quiet',
  'tutti claims': '--json --out --quiet',
  'tutti bench': '--device --json --quick --quiet --rounds --wait',
  'tutti stream': `
    --categorical --checkpoint-every-seconds --columns --dates --decimal --delimiter --detach --exact --fabric --fault --follow
    --force --header-row --hosts --hosts-from --ignore --json --keep --max-categories --min-workers --missing-values --mpirun-arg
    --network --no-header --no-kit --numeric --on-drift --out --output --ports --query --queue --quiet --reproducible --restarts
    --resume --resume-or-start --rows --seed --set --system --target --task --text --threads-per-process --timeout-ms --window
    --workers -o`,
  'tutti group': '',
  'tutti group demo': `
    --by --categorical --data --dates --decimal --detect --dtype --encoding --epsilon --estimator --force --guess-types
    --header-row --ignore --json --missing-values --no-refit --numeric --out --query --quiet --save --seed --set --sheet --system
    --system-set --target --task --test --text --zones`,
  'tutti group create': '--address --broker --certificate --json --listen --quiet --sites',
  'tutti group invite': '--group --json --quiet --sites',
  'tutti group admit': '--group --json --quiet',
  'tutti group remove': '--group --json --quiet',
  'tutti group show': '--group --json --quiet',
  'tutti group describe': '--group --ignore --json --quiet --target --timeout-ms',
  'tutti group propose': '--epsilon --estimator --group --ignore --json --quiet --target --test --timeout-ms --until',
  'tutti group send': '--group --timeout-ms',
  'tutti site': '',
  'tutti site join': '--name --query --table',
  'tutti site run': '--group --trust',
  'tutti site approve': '--group --refuse',
  'tutti site log': '--group',
  'tutti site show': '--group --json --quiet',
  'tutti site models': '--group --json --quiet',
  'tutti site convert': '--group',
  'tutti label': `
    --categorical --count --data --dates --decimal --detect --dtype --encoding --estimator --exact --fabric --fault --guess-types
    --header-row --hosts --hosts-from --ignore --json --memory --min-workers --missing-values --mpirun-arg --network --no-kit
    --numeric --output --ports --query --quiet --reproducible --restarts --seed --set --sheet --strategy --target --text
    --threads-per-process --timeout-ms --workers --zones -o`,
  'tutti rules': `
    --basket --data --delimiter --detach --encoding --exact --fabric --fault --force --header-row --hosts --hosts-from --item
    --json --max-length --max-results --memory --min-confidence --min-support --min-workers --mpirun-arg --network --no-kit --out
    --output --ports --query --quiet --reproducible --restarts --resume --set --sheet --system --threads-per-process --timeout-ms
    --top --workers -o`,
  'tutti environment': '',
  'tutti environment list': '--json --quiet',
  'tutti environment check': '--json --quiet --timeout',
  'tutti play': '--environment --episodes --json --output --quiet --seed -o',
  'tutti doctor': '--hosts --json --mpirun-arg --no-kit --ports --quiet --remove-kits',
  'tutti submit': '--json --nodes --print --quiet --time-limit -N',
  'tutti exec': '',
  'tutti import': '--adapt --classes --dim --freeze --json --merge --name --output --output-name --quiet --seed -o',
}

export const systemOptions = {
  solo: '',
  bsp: 'aggregate allReduce servers',
  ssp: 'servers staleness',
  asp: 'servers',
  backup: 'servers spare',
  dbs: 'allReduce period portions',
  local: 'allReduce localSteps',
  avg1: 'allReduce',
  hvd: 'allReduce bucketBytes',
  lee: 'allReduce',
  goyal: 'allReduce warmUp',
  fsdp: '',
  lars: 'allReduce change warmUp',
  easgd: 'allReduce period pull',
  'easgd-async': 'period pull',
  eamsgd: 'momentum period pull',
  diloco: 'allReduce innerSteps outerMomentum outerRate',
  downpour: 'fetchEvery pushEvery serverRate',
  sblast: 'portions',
  detsgrad: 'consensus decay threshold',
  mosh: 'axes localSteps',
  natc: '',
  qsgd: 'bits',
  tern: 'clip',
  sign: 'feedback',
  topk: 'feedback share',
  pwr: 'rank',
  bidir: 'codec share',
  plx: '',
  drps: 'batches blockBytes cache layout',
  gpipe: 'microBatches recompute replicas',
  pdream: 'bandwidth replicas',
  spect: '',
  fdg: 'shrink weights',
  ddg: 'weights',
  dgl: 'buffer hiddenUnits uses',
  mpl: '',
  tp: '',
  owt: '',
  yadan: 'modelRanks',
  oyama: 'ranksPerSample',
  ono: 'parts',
  p3: '',
  planned: 'microBatches plan',
  alex2: '',
  'km-lloyd': 'allReduce init k tol untilMaxSteps',
  'km-lsp2p': 'k links tolerance',
  'km-usp2p': 'k links sample tolerance',
  'km-wsn-consensus': 'epsilon k links tolerance',
  'km-minibatch': 'batchRows k patience',
  'km-private': 'k minRows proofRounds threshold tol',
  'fcm-dist': 'fuzziness k maxK tol',
  'gmm-em': 'covariance init k regCovar tol',
  'km-oliva': 'epsilon k links seeding tol',
  'km-amqp': 'broker chunks k tol',
  'km-distdim': 'iterations k tol',
  'cl-consensus': 'fraction iterations k minK pairedRows samples tol',
  'clf-cluster': 'column depth k',
  'dbscan-pds': 'distance eps minSamples power',
  'hac-chain': 'distance linkage',
  'lin-ols': 'allReduce alpha fitIntercept',
  'lin-lbfgs': 'bend epsilon fitIntercept interceptL2 l2 loss meanLoss relative tol',
  'lin-newton': 'epsilon fitIntercept interceptL2 l1 l2 loss meanLoss positive tol',
  'lin-newton-cg': 'epsilon fitIntercept interceptL2 l2 loss meanLoss tol',
  'pca-dist': 'center components whiten',
  'la-rsvd': 'center components oversamples whiten',
  'pca-incremental': 'batchRows components whiten',
  'la-tsqr': 'alpha center components result whiten',
  'mm-summa': 'leftRows panel',
  'mm-cannon': 'leftRows',
  'mm-25d': 'layers leftRows',
  'nb-sums': 'fitPrior likelihood smoothing',
  'knn-search': 'neighbours power questions',
  'lin-dual': 'fitIntercept interceptL2 l2 loss parallel tol',
  'lin-sgd': `
    alpha average epsilon eta0 fitIntercept l1Ratio learningRate loss parallel patience penalised powerT shuffle tol`,
  'sgd-avg': `
    alpha average epsilon eta0 fitIntercept l1Ratio learningRate loss patience penalised powerT shuffle tol`,
  'lin-terascale': 'bend epsilon eta fitIntercept interceptL2 l2 loss meanLoss relative start tol',
  'svm-ke': 'C coef0 degree fitIntercept gamma interceptL2 kernel l2 loss splits sweeps tol tolerance',
  'mlp-adam': `
    activation alpha batchSize beta1 beta2 dropout epsilon heldOut learningRate learningRateInit patience shuffle tol units
    weightDecay`,
  'svm-dpsvm': 'C gamma tolerance topology',
  'boost-adaboost': 'depth learningRate power',
  'svm-smo': 'C coef0 degree epsilon gamma kernel tolerance',
  'svm-dks': 'C blockRows coef0 degree epsilon gamma kernel shareKernel tolerance',
  'svm-mrsmo': 'C backups coef0 degree epsilon gamma kernel sameSplits splits tolerance',
  'svm-spatial': 'C bandwidth coef0 degree epsilon gamma grid kernel leastRows radius tolerance xColumn yColumn',
  'boost-lo-dist': 'depth learningRate',
  'boost-lo-par': 'depth learningRate',
  'boost-preweak': 'depth learningRate localRounds',
  'boost-adasampling': 'depth learningRate localRounds sampling share',
  'boost-resilient': 'hard rounds sample',
  'boost-mr-grid': 'backups learningRate minDocuments parallel rounds',
  'gbt-hist': `
    bins copies depth drawn features heldOut l2 learningRate least leaves loss minRows parallel patience quantile splits votes`,
  'rf-dist': `
    bootstrap classWeight criterion depth drawn features leaves minDecrease minLeaf minLeafWeight minSplit pruning scoreAll
    thresholds`,
  'ad-iforest': 'columns samples',
  'mf-nomad': 'decay factors rate slowing',
  'mf-dsgd': 'boldDriver decay factors rate slowing',
  'mf-als': 'confidence decay factors implicit steps',
  'st-kmeans': 'batchRows blockRows clip decay driftDelta k onDrift prepare window',
  'st-ogd': `
    alpha batchRows blockRows clip delay driftDelta eta0 fitIntercept learningRate loss onDrift powerT prepare radius window`,
  'st-vfdt': `
    binarySplit blockRows clip delta driftDelta gracePeriod leafPrediction maxDepth maxShareToSplit maxSize minBranchFraction
    nSplits nbThreshold onDrift prepare splitCriterion tau window`,
  'st-vht': `
    binarySplit blockRows buffer clip delay delta driftDelta gracePeriod leafPrediction maxDepth maxShareToSplit maxSize
    minBranchFraction nSplits nbThreshold onDrift prepare splitCriterion tau window`,
  'st-hht': `
    binarySplit blockRows clip delta driftDelta exchangeRows gracePeriod leafPrediction maxDepth maxShareToSplit maxSize
    minBranchFraction nSplits nbThreshold onDrift prepare splitCriterion tau window`,
  'ad-hst': 'blockRows clip driftDelta height nTrees onDrift prepare variant window windowSize',
  'rec-cosine-mr': 'backups batch count jobs maxDf similarity',
  'ar-pfp': 'backups groups maxLength maxResults minSupport',
  'ar-count': 'maxLength maxResults minSupport',
  'ar-data': 'maxLength maxResults minSupport',
  'ar-candidate': 'maxLength maxResults minSupport splitPass',
  'fab-mapreduce': 'backups combine jobBytes partitions splits',
  'fl-fedavg': 'clients epochs share',
  'fl-fedprox': `
    clients clip delta dropStage dropouts epochs epsilon mu noise partialWork range secure share stragglers threshold`,
  'fl-secagg': `
    clients clip delta dropStage dropouts epochs epsilon mu noise partialWork range secure share stragglers threshold`,
  'fl-dp': `
    clients clip delta dropStage dropouts epochs epsilon mu noise partialWork range secure share stragglers threshold`,
  'ssl-labelprop': 'alpha gamma kernel labelsPerClass method neighbours tol',
  'al-pool': 'count labelsPerClass members strategy',
  'ssl-fixmatch': 'decay flip labelled labelsPerClass ratio threshold weight',
  'automl-cv': 'folds points',
  'automl-random': 'candidates folds',
  'automl-sha': 'aggressive candidates eta exhaust folds maxResources minResources',
  'automl-asha': 'batch epochs eta hidden rungs trials',
  'automl-autofit': 'heldOutFolds members seconds trials',
  'automl-tpe': 'candidates folds gamma startup',
  'automl-gp': 'candidates folds startup',
  treeshap: 'background rowsPerStep',
  ig: 'background evaluations rowsPerStep',
  shapley: 'background evaluations rowsPerStep',
  pdp: 'grid',
  permutation: 'repeats',
  'rl-impala': `
    actorRowMs ahead batch clip correction entropyCost environments gamma learnerCallMs learnerRowMs learners learningRate stepMs
    stepSpread unroll valueCost`,
  'rl-seed': `
    actorRowMs batch burnIn capacity clip copyEvery correction entropyCost environments gamma learner learnerCallMs learnerRowMs
    learningRate memory n priority samplesPerInsert sequences servers start stepMs unroll valueCost`,
  'rl-coknight': `
    actorRowMs batch clip cut entropyCost environments gamma learnerCallMs learnerRowMs learningRate linkMBps linkSpread price
    refresh speedSpread stepMs unroll valueCost`,
  'rl-a3c': 'clip entropyCost environments gamma learningRate stepMs stepSpread unroll valueCost',
  'rl-a2c': `
    clip entropyCost environments gamma lambda learningRate normaliseAdvantages normaliseRewards stepMs stepSpread unroll
    valueCost`,
  'rl-ppo': `
    adamEpsilon anneal clip clipRange entropyCost environments epochs gamma klTarget lambda learningRate minibatches
    normaliseAdvantages normaliseRewards objective stepMs unroll valueClipRange valueCost`,
  'rl-dppo': `
    adamEpsilon anneal clip clipRange drop entropyCost environments epochs excessCost gamma klTarget lambda learningRate
    minibatches mode normaliseAdvantages normaliseRewards objective stepMs unroll valueClipRange valueCost`,
  'rl-dqn': `
    atoms batch capacity categorical clip copyEvery correction double duelling environments explorationSteps firstEpsilon gamma
    lastEpsilon learnerRowMs learningRate loss maxReturn minReturn n priority randomSteps start stepMs trainEvery updates`,
  'rl-gorila': `
    batch capacity copyEvery double environments explorationSteps firstEpsilon gamma lastEpsilon learnerRowMs learners
    learningRate loss maxStaleness n optimizer outlier randomSteps replay servers start stepMs trainEvery`,
  'rl-apex': `
    batch capacity clip copyEvery correction duelling environments gamma learningRate letter loss n priority samplesPerInsert
    start stepMs`,
  'rl-sac': `
    batch capacity criticLearningRate entropy environments gamma learnTemperature learningRate logStd n policyEvery start stepMs
    tau temperature trainEvery units updates`,
  'rl-acme': `
    agent batch capacity copyEvery correction criticLearningRate entropy environments explorationSteps firstEpsilon gamma
    lastEpsilon learnTemperature learningRate logStd loss n policyEvery priority randomSteps refreshEvery samplesPerInsert start
    stepMs tau temperature tolerance units`,
  'par-learn': 'episodes epsilon exchangeEvery gamma kappa learningRate planning stepMs synchronous',
  'rl-q': 'decay epsilon exchangeEvery exploration gamma learningRate stepMs table target',
  'rl-iql': 'epsilon exchangeEvery exploration gamma hysteresis learningRate rule stepMs',
  'rl-vdn': 'epsilon exchangeEvery exploration gamma learningRate stepMs',
  'rl-mappo': `
    adamEpsilon anneal clip clipRange critic entropyCost environments epochs gamma klTarget lambda learningRate minibatches
    normaliseAdvantages normaliseRewards objective sharing stepMs unroll valueClipRange valueCost`,
}

export const workloadIds = `
  active/pendigits active/waveform albert/imdb alexnet-n/cifar10 anomalies/blobs bayes/mnist bayes/waveform boosting/covtype
  boosting/led boosting/ohsumed boosting/reuters boosting/ringnorm boosting/thresholds boosting/twonorm boosting/waveform
  boosting/wide classifiers/concepts cnn-3d/density cnn/mnist-few ctr-dnn/ctr dbscan/blobs explain/waveform fed/mnist
  forest/covtype forest/waveform gbt/friedman gcn/cora gmm/blobs hac/blobs hoeffding/mnist hoeffding/sea hoeffding/waveform
  itemsets/quest kmeans/blobs kmeans/blobs-genes kmeans/blobs-small kmeans/blobs-wide kmeans/intensities kmeans/mnist
  kmeans/water-treatment kmeans/yearprediction knn/mnist knn/waveform labelprop/pendigits labelprop/waveform lenet-5/mnist
  linear-svm/mnist linear-svm/waveform linear/a9a linear/clicks linear/twonorm linear/waveform lstm/demand matmul/normal
  mf-sgd/movielens mf/movielens mlp/mnist mlp/waveform mlp/waveform-clients ols/ill-conditioned ols/linear ols/linear-small
  pca/mnist pca/waveform pca/wide perceptron/waveform resnet-20/cifar10 rl/blocking-maze rl/cart-pole rl/cart-pole-no-velocity
  rl/cliff-walk rl/cliff-walking rl/climbing rl/forage rl/frozen-lake rl/maze rl/memory-chain rl/pendulum rl/swap rl/taxi
  rl/two-step sampled-gcn/cora-drawn seq2seq/multi30k similar/profiles softmax/synthetic-devices softmax/waveform-users
  stream/logistic stream/moving-blobs stream/sea stream/sea-drift svm/a9a svm/mnist svm/ringnorm svm/waveform svr/bathymetry
  svr/bathymetry-2 svr/bathymetry-3 transformer-lm/shakespeare transformer-seq2seq/multi30k tune/models tune/svm tune/waveform
  unet/shapes vgg-a-n/cifar10 wide-ctr-dnn/ctr wide-mlp/mnist word-count/shakespeare`
