/** Input of a model that reads the ids of words or characters: `tokens`, int32 `[batch, steps]`. */
export type TokenInputs = { readonly tokens: { readonly shape: readonly number[]; readonly dtype: 'int32' } }
