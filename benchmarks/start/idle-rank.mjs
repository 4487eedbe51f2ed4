// Workers without a job. They load the package as all workers do, and report a step as soon as all of them are ready.
export const rankModule = {
  *run(rank) {
    yield rank.comm.start({ kind: 'barrier' })
    rank.emit({ type: 'step' })
  },
}
