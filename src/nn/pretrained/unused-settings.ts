/** Makes sure that no setting of a model is ignored in silence. A key is either read, listed here, or named in a warning. */
import type { ModelFolder } from './hub/model-folder.ts'
import { settingsOf } from './settings.ts'

const keys = (...lines: string[]): RegExp => new RegExp(`^(${lines.join(' ').replaceAll(' ', '|').replaceAll('*', '.*')})$`)

/** For each file, the keys that do not change the predictions of a model that leaves them unread. `*` is a wildcard. */
export const withoutEffect: Readonly<Record<string, RegExp>> = {
  'config.json': keys(
    // These describe the file, or how Python runs it.
    '_* transformers_version transformers.js_config dtype torch_dtype use_bfloat16 torchscript use_cache return_dict output_*',
    'gradient_checkpointing chunk_size_feed_forward reorder_and_upcast_attn attn_implementation finetuning_task task_specific_params',
    'is_llama_config pretraining_tp use_mrope unsloth_*',
    // These apply only to training.
    'initializer_range layerscale_value sinusoidal_pos_embds attention_probs_dropout_prob attention_dropout attn_pdrop drop_path_rate',
    'classifier_dropout seq_classif_dropout',
    // These belong to heads and inputs that the model does not have in tutti.
    'id2label label2id problem_type qa_dropout summary_* pooler_* tie_word_embeddings tie_weights_ encoder_stride use_mask_token',
    'add_cross_attention out_features out_indices stage_names apply_layernorm reshape_hidden_states sbert_ce_* sentence_transformers',
    // The weights and the tokenizer have the same information.
    'num_labels num_classes num_features n_ctx directionality bos_token_id eos_token_id eos_token_ids pad_token_id label_descriptions',
  ),
  'tokenizer_config.json': keys(
    '_* name_or_path *_file backend is_local local_files_only processor_class chat_template errors trim_offsets',
    // `maxTokens` and the fixed length of an ONNX file replace these.
    'model_max_length max_len',
    // Python takes these from each call.
    'max_length stride truncation_strategy pad_to_multiple_of model_input_names',
    // A text gets the result that it has without padding.
    'padding_side pad_token_type_id',
    // The tokenizers of transformers 5 ignore these, or use them only to decode word pieces.
    'do_basic_tokenize never_split add_bos_token add_eos_token clean_up_tokenization_spaces',
    'legacy sp_model_kwargs spaces_between_special_tokens use_default_system_prompt vocab_size extra_ids from_slow',
  ),
  'sentence_bert_config.json': keys(
    'max_seq_length transformer_task modality_config module_output_name unpad_inputs query_length document_length',
  ),
  'config_sentence_transformers.json': keys('__version__ model_type similarity_fn_name'),
  'generation_config.json': keys('_* transformers_version bos_token_id pad_token_id use_cache output_*'),
  'preprocessor_config.json': keys(
    '_* processor_class feature_extractor_type do_convert_rgb data_format',
    // These are read unless their step is turned off.
    'crop_size crop_pct rescale_factor image_mean image_std',
  ),
}

/** Warns about the other keys that were not read. They are no error, because Python also keeps the keys that users add. */
export function warnOfUnusedSettings(folder: ModelFolder): void {
  for (const [file, settings] of settingsOf(folder)) {
    const unused = settings?.unread().filter((key) => !withoutEffect[file]?.test(key)) ?? []
    if (unused.length > 0) settings?.warn(`tutti does not apply ${unused.join(', ')}`)
  }
}
