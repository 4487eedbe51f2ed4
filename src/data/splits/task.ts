/**
 * A function that any worker can run. Its input and its result are plain data. Export it from a file of this package, and write
 * `module: import.meta.url` literally, because the build then lets workers load that file.
 */
export interface Task<Input, Result> {
  readonly module: string
  /** The name under which the file exports the task. */
  readonly name: string
  /** Runs once on each worker, for example to load a model, and returns the function for one item. An item may run again after a loss. */
  start(input: Input): Result
}

export type TaskAddress = Pick<Task<unknown, unknown>, 'module' | 'name'>

/** A task that needs no dataset, such as reading a part of a file. */
export type ItemTask<Input, Item, Result> = Task<Input, Eventually<(item: Item) => Eventually<Result>>>

type Eventually<Value> = Value | Promise<Value>

/** The options of one call on the workers. */
export interface TaskOptions {
  readonly signal?: AbortSignal | undefined
  /**
   * The worker that should run each item (default: the next idle one). With `blocks`, each worker gets consecutive items, as it gets
   * consecutive rows in training. Other workers take over the items of a lost one.
   */
  readonly places?: 'blocks' | readonly number[] | undefined
}

/**
 * Threads or MPI processes that stay between the stages of a job, and keep their rows. They do not keep the program alive.
 * Results come in the order of the items, and an error comes in the place of its item. The workers run only a few items ahead of the caller.
 */
export interface TaskWorkers extends AsyncDisposable {
  readonly count: number
  /** Whether all workers are on the host of the driver. */
  readonly isLocal: boolean
  run<Input, Item, Result>(
    task: ItemTask<Input, Item, Result>,
    input: Input,
    items: Iterable<Item> | AsyncIterable<Item>,
    options?: TaskOptions,
  ): AsyncIterable<Result>
  /** Like {@link run}, but blocks the calling thread, because transformers and scores are synchronous. */
  runBlocking<Input, Item, Result>(
    task: ItemTask<Input, Item, Result>,
    input: Input,
    items: Iterable<Item>,
    options?: TaskOptions,
  ): Iterable<Result>
  /** Keeps idle workers from ending, because they have the rows of this batch. */
  hold(batch: string): void
  /** Closes the workers' files of a batch. */
  free(batch: string): void
  /** The size of all results so far, and the processor time of the workers. The calling thread counts neither. */
  usage(): { readonly receivedBytes: number; readonly cpuSeconds: number }
}
