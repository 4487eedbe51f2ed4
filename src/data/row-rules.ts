/** How a run reads and prepares its rows, apart from its flags. It stores these rules, and a resumed run follows the stored ones. */
export interface RowRules {
  /** The default of a reader's option `detect`. */
  readonly detect: 'basic' | 'full'
  /** Whether Parquet, Arrow and PostgreSQL keep their declared types. Otherwise they are guessed, and a query runs in UTC. */
  readonly keepsTypes: boolean
  /** The options of a reader for dates. */
  readonly dates: { readonly firstYear?: number; readonly findsMonths?: boolean }
  /** Whether times with different offsets keep their local hour. */
  readonly findsLocalTimes: boolean
  /** Whether the reader of a large table already drops its ids. */
  readonly dropsIds: boolean
  /** Whether columns of paths, and the arrays of an archive, become the inputs of a network. */
  readonly findsInputs: boolean
  /** Whether a file from PyTorch has the parameters, the dropout and the loss of its module. Otherwise only its graph counts. */
  readonly readsModules: boolean
  /** Whether a language model learns the answers of prompts and chats. Otherwise it learns running text. */
  readonly findsAnswers: boolean
  /** Whether a fit leaves out the columns that only count the rows. */
  readonly findsSerialNumbers: boolean
  /** What `auto` means: `automaticPreparation` or `plainPreparation`. */
  readonly preparation: 'automatic' | 'plain'
  /** Whether preprocessing learns from the summaries of a large table's splits. Otherwise it gets other folds and other last digits. */
  readonly fitsOnSplits: boolean
  /** Whether preprocessing leaves out the values of single rows and persons. */
  readonly hidesRows: boolean
  /** Whether readers guess where a file is ambiguous, and leave totals, units and bounds as they are. */
  readonly isLenient: boolean
  /** Whether the checks of the rows choose the default split. Otherwise it is random. */
  readonly choosesSplit: boolean
  /** Whether automatic preprocessing leaves out the columns that name files. */
  readonly dropsPaths: boolean
  /** Whether a text encoder is read with only its basic settings. */
  readonly hasBasicEncoder: boolean
  /** Whether the nodes of a graph get a share for every class, however many there are, and no scores from their columns. */
  readonly hasBasicNodeFeatures: boolean
  /** Whether a pretrained head stays for other spellings or the numbers of its classes, and a single score for the labels 0 and 1. */
  readonly matchesHeads: boolean
  /** Whether a cell such as `grain|wheat` has several labels. Otherwise it is one class. */
  readonly splitsLabels: boolean
  /** Whether the pixels of rare classes count more in the loss of masks. */
  readonly weighsPixels: boolean
  /** Whether a new network also reads a band such as infrared. */
  readonly readsFurtherBand: boolean
  /** Whether workers that step alone with few rows get a lower learning rate. */
  readonly lowersLoneRate: boolean
}

/** The rules of a new run. To add one, also give its former value to stored runs, in `stored/row-rules.ts`. */
export const usualRowRules: RowRules = {
  detect: 'full',
  keepsTypes: true,
  dates: {},
  findsLocalTimes: true,
  dropsIds: true,
  findsInputs: true,
  readsModules: true,
  findsAnswers: true,
  findsSerialNumbers: true,
  preparation: 'automatic',
  fitsOnSplits: true,
  hidesRows: true,
  isLenient: false,
  choosesSplit: true,
  dropsPaths: true,
  hasBasicEncoder: false,
  hasBasicNodeFeatures: false,
  matchesHeads: true,
  splitsLabels: true,
  weighsPixels: true,
  readsFurtherBand: true,
  lowersLoneRate: true,
}
