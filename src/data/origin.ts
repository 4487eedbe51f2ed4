/** Where a pretrained model comes from. */
export interface Origin {
  /** `hf:owner/model`, or the name of the folder. */
  readonly name: string
  /** The commit on the hub. */
  readonly commit?: string
  /** The licence that the model's README names, such as `apache-2.0`. */
  readonly licence?: string
}
