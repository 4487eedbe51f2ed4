/**
 * Transformers, which preprocess rows for a model.
 * @packageDocumentation
 */
export { type ColumnSelection, type ColumnSteps, ColumnTransformer, type ColumnTransformerOptions } from './column-transformer.ts'
export { KBinsDiscretizer, type KBinsDiscretizerOptions } from './k-bins-discretizer.ts'
export { MinMaxScaler, type MinMaxScalerOptions } from './min-max-scaler.ts'
export { type Category, OneHotEncoder, type OneHotEncoderOptions } from './one-hot-encoder.ts'
export { OrdinalEncoder, type OrdinalEncoderOptions } from './ordinal-encoder.ts'
export { SimpleImputer, type SimpleImputerOptions } from './simple-imputer.ts'
export { StandardScaler, type StandardScalerOptions } from './standard-scaler.ts'
export type { Cell, TableRows } from './table.ts'
export { TfidfVectorizer, type TfidfVectorizerOptions } from './tfidf-vectorizer.ts'
export { Transformer, type TransformerJSON } from './transformer.ts'
