import type { Architecture } from './architecture.ts'
import { bert } from './bert.ts'
import { distilbert } from './distilbert.ts'
import { gpt2 } from './gpt2.ts'
import { dinov2 } from './dinov2.ts'
import { llama } from './llama.ts'
import { mpnet } from './mpnet.ts'
import { resnet } from './resnet.ts'
import { roberta } from './roberta.ts'
import { timmResnet } from './timm-resnet.ts'
import { vit } from './vit.ts'

/** The architectures that tutti builds from its own layers, by the `model_type` of `config.json`. */
export const architectures: Readonly<Record<string, Architecture>> = {
  bert,
  distilbert,
  gpt2,
  llama: (source) => llama(source, 'Llama'),
  mistral: (source) => llama(source, 'Mistral'),
  qwen2: (source) => llama(source, 'Qwen2'),
  qwen3: (source) => llama(source, 'Qwen3'),
  mpnet,
  roberta,
  'xlm-roberta': roberta,
  resnet,
  'timm-resnet': timmResnet,
  vit,
  dinov2,
}
