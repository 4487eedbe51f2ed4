"""Tiny models of common architectures, for pytorch_models.py. Each entry returns a model and four rows of its inputs."""
import torch
import torch.nn.functional as F
import transformers as T
from torch import nn
from torch.nn.utils.parametrizations import weight_norm

ROWS = 4
SMALL = dict(hidden_size=8, intermediate_size=12, num_hidden_layers=1, num_attention_heads=2)
TEXT = dict(SMALL, vocab_size=20, max_position_embeddings=16, pad_token_id=0, bos_token_id=1, eos_token_id=2)
DECODER = dict(TEXT, num_key_value_heads=1, head_dim=4)
PAIRS = dict(vocab_size=20, d_model=8, encoder_layers=1, decoder_layers=1, encoder_attention_heads=2, decoder_attention_heads=2,
             encoder_ffn_dim=12, decoder_ffn_dim=12, pad_token_id=0, bos_token_id=1, eos_token_id=2, decoder_start_token_id=1)


def hub(name, **settings):
    """Builds a class of transformers without dropout and without a cache."""
    kind = getattr(T, name)
    config = kind.config_class(**settings)
    for key, value in config.to_dict().items():
        if 'drop' in key and isinstance(value, float):
            setattr(config, key, 0.0)
    config.use_cache = False
    return kind(config)


def ids(length=6):
    return torch.randint(3, 20, (ROWS, length))


def text():
    mask = (torch.arange(6) < torch.tensor([[6], [4], [5], [3]])).long()
    return dict(input_ids=ids() * mask, attention_mask=mask)


def floats(*shape):
    return torch.randn(ROWS, *shape)


def image(side=16):
    return dict(pixel_values=floats(3, side, side))


class Own(nn.Module):
    """A model of the given parts, whose forward pass is a function of the model and the input x."""

    def __init__(self, compute, buffers=None, **parts):
        super().__init__()
        self.compute = compute
        for name, part in parts.items():
            setattr(self, name, part)
        for name, values in (buffers or {}).items():
            self.register_buffer(name, values)

    def forward(self, x):
        return self.compute(self, x)


def chain(*layers):
    return Own(lambda m, x: m.layers(x), layers=nn.Sequential(*layers))


def unet():
    def block(inputs, outputs):
        return nn.Sequential(nn.Conv2d(inputs, outputs, 3, padding=1), nn.GroupNorm(2, outputs), nn.SiLU())

    def compute(m, x):
        top = m.first((x - m.mean) / m.deviation)
        low = m.second(F.max_pool2d(top, 2) + F.interpolate(top, scale_factor=0.5))
        return m.head(m.third(torch.cat([top, m.up(low)], 1)))

    buffers = dict(mean=torch.rand(3, 1, 1), deviation=torch.rand(3, 1, 1) + 1)
    return Own(compute, buffers, first=block(3, 4), second=block(4, 6), up=nn.ConvTranspose2d(6, 4, 2, 2), third=block(8, 4), head=nn.Conv2d(4, 3, 1))


class Dlrm(nn.Module):
    def __init__(self):
        super().__init__()
        self.tables = nn.ModuleList(nn.Embedding(20, 4) for _ in range(3))
        self.bottom = nn.Sequential(nn.Linear(5, 4), nn.ReLU())
        self.top = nn.Sequential(nn.Linear(10, 8), nn.ReLU(), nn.Linear(8, 1))

    def forward(self, dense, sparse):
        x = self.bottom(dense)
        fields = torch.stack([x] + [table(sparse[:, i]) for i, table in enumerate(self.tables)], 1)
        pairs = torch.einsum('bid,bjd->bij', fields, fields)
        return self.top(torch.cat([x, pairs[:, [1, 2, 2, 3, 3, 3], [0, 0, 1, 0, 1, 2]]], 1))


def tagger():
    return Own(lambda m, x: m.head(m.lstm(m.words(x))[0]), words=nn.Embedding(20, 5, padding_idx=0),
               lstm=nn.LSTM(5, 3, 2, batch_first=True, bidirectional=True), head=nn.Linear(6, 3))


def gru():
    def compute(m, x):
        _, last = m.gru(x)
        return m.head(torch.cat([last[-2], last[-1]], 1))

    return Own(compute, gru=nn.GRU(5, 3, batch_first=True, bidirectional=True), head=nn.Linear(6, 2))


def transformer():
    def compute(m, x):
        queries = m.queries.repeat(x.shape[0], 1, 1)
        return m.head(m.body(x + m.positions, queries, tgt_mask=nn.Transformer.generate_square_subsequent_mask(3), tgt_is_causal=True))

    return Own(compute, dict(positions=torch.randn(6, 8)), queries=nn.Parameter(torch.randn(1, 3, 8)),
               body=nn.Transformer(8, 2, 1, 1, 12, 0.0, batch_first=True), head=nn.Linear(8, 2))


def tcn():
    return Own(lambda m, x: m.head(m.act(m.second(F.relu(m.first(x)[:, :, :-2]))[:, :, :-4])[:, :, -1]), act=nn.PReLU(), head=nn.Linear(6, 2),
               first=weight_norm(nn.Conv1d(3, 6, 3, padding=2)), second=weight_norm(nn.Conv1d(6, 6, 3, padding=4, dilation=2)))


def mobilenet():
    """It keeps two blocks, because with all of them, these few rows make training chaotic."""
    model = hub('MobileNetV2ForImageClassification', depth_multiplier=0.01, finegrained_output=False, depth_divisible_by=2, min_depth=4, expand_ratio=2.0)
    del model.mobilenet_v2.layer[2:]
    return model


def indexing():
    def compute(m, x):
        y = m.layer(x)
        best, at = y.topk(2, -1)
        shifted = torch.zeros_like(y)
        shifted[:, 1:] = y[:, :-1]
        parts = [shifted, torch.zeros_like(y).scatter(-1, at, best.softmax(-1)), y.max(1).values, y.sort(1).values, y.flip(1).roll(2, 2), y.tril(),
                 y[torch.arange(x.shape[0]), x[..., 0].argmax(1)], y[:, [4, 0]], y @ m.vector, y.unbind(1)[2], y.chunk(3, 2)[2], y.cumsum(1),
                 torch.einsum('...ij,j->...i', y, m.vector), y.masked_fill((x > 0) | (x < -1), 2.0), y.unfold(1, 2, 2)]
        return torch.cat([part.flatten(1) for part in parts], 1)

    return Own(compute, layer=nn.Linear(5, 5), vector=nn.Parameter(torch.zeros(5)))


def functions():
    def compute(m, x):
        y = m.layer(x)
        parts = [y.sin(), y.clamp(min=0.1).pow(m.power), F.pixel_shuffle(y, 2), F.pixel_unshuffle(y, 2), F.normalize(y), y.std(1), F.glu(y, 1), F.softplus(y),
                 F.logsigmoid(y), F.softsign(y), F.pad(y, (1, 2), value=0.5), F.pad(y, (1, 0, 2, 1), 'replicate'), F.adaptive_avg_pool2d(y, 3),
                 F.adaptive_max_pool2d(y, 1), F.interpolate(y, 7), F.unfold(y, 2), (y + m.mask).softmax(-1)]
        return torch.cat([part.flatten(1) for part in parts], 1)

    return Own(compute, dict(mask=torch.full((4, 4), -torch.inf).triu(1)), power=nn.Parameter(torch.tensor([2.0])),
               layer=nn.Conv2d(3, 4, 3, padding=1, padding_mode='reflect'))


def lengths():
    """Its stochastic depth practically always keeps a row, so that the steps can be compared."""
    def compute(m, x):
        y, padding = m.rnn(x)[0], x[..., 0] > 1.5
        encoded = m.enc(y, src_key_padding_mask=padding)
        length = (~padding).sum(1)
        kept = (0.9999999 + torch.rand((x.shape[0], 1, 1))).floor()
        return torch.cat([(encoded * kept).sum(1) / length[:, None], m.emb(length // 2), m.emb(length % 3), m.bi(y[:, 0], y[:, 1]), y.sigmoid().prod(1),
                          torch.nan_to_num(y[:, 0]), y[:, 0].clamp(max=y[:, 1]), m.cell(y[:, 0])[0], y.var(2)], 1)

    return Own(compute, rnn=nn.RNN(5, 4, batch_first=True), enc=nn.TransformerEncoderLayer(4, 2, 6, 0.0, batch_first=True), emb=nn.Embedding(7, 2),
               bi=nn.Bilinear(4, 4, 2), cell=nn.LSTMCell(4, 3))


def bags():
    """Its rows repeat tokens, so some maxima are equal."""
    def compute(m, x):
        parts = [m.mean(x), m.sum(x, per_sample_weights=x / 10), m.max(x), m.padded(x), m.words(x).max(1).values, m.words(x).amin(1)]
        return m.head(torch.cat(parts, 1))

    return Own(compute, **{mode: nn.EmbeddingBag(20, 3, mode=mode) for mode in ('mean', 'sum', 'max')}, padded=nn.EmbeddingBag(20, 3, padding_idx=0),
               words=nn.Embedding(20, 3), head=nn.Linear(18, 2))


def quantiser():
    def compute(m, x):
        y = m.layer(x)
        codes = m.codes[(y[:, :, None] - m.codes).norm(dim=-1).argmin(-1)]
        masked = y.clone()
        masked[x[..., 0] > 0] = m.codes[0]
        masked[torch.arange(x.shape[0]), x[..., 1].argmax(1)] = y[:, 0]
        parts = [y + (codes - y).detach(), codes, masked, y.repeat_interleave(2, 1), (y @ y.mT).diagonal(1, 1, 2), y.sinh(), y.cosh(), y.tanh().tan(), y % 1.5]
        return torch.cat([part.flatten(1) for part in parts], 1)

    return Own(compute, layer=nn.Linear(3, 4), codes=nn.Parameter(torch.randn(5, 4)))


def detached():
    return Own(lambda m, x: m.layer(x) * m.layer(x).detach() * m.layer.bias.detach(), layer=nn.Linear(5, 3))


def twins():
    """One layer has two names, and two others start with equal values."""
    layer = nn.Linear(5, 5)
    return chain(layer, nn.LayerNorm(5), nn.Tanh(), layer, nn.LayerNorm(5))


def norms():
    return chain(nn.Conv2d(3, 6, 3), nn.BatchNorm2d(6, momentum=0.3), nn.ReLU(), nn.InstanceNorm2d(6, affine=True), nn.Flatten(),
                 nn.Linear(54, 5), nn.BatchNorm1d(5, affine=False), nn.LayerNorm(5, bias=False), nn.RMSNorm(5), nn.Linear(5, 2))


def autoencoder():
    """It uses one matrix in both orientations, and has a scalar parameter and a layer that it never calls."""
    return Own(lambda m, x: F.linear(torch.tanh(m.encode(x)), m.encode.weight.t()) * m.scale.exp(),
               encode=nn.Linear(5, 3), scale=nn.Parameter(torch.tensor(0.1)), unused=nn.Linear(2, 2))


class Losses(nn.Module):
    """The usual losses, each with one value for a row."""

    def __init__(self):
        super().__init__()
        self.layer = nn.Linear(5, 3)
        self.register_buffer('weight', torch.tensor([1.0, 2.0, 0.5]))

    def forward(self, x, labels, wanted):
        y = self.layer(x)
        each = dict(reduction='none')
        parts = [
            F.cross_entropy(y.transpose(1, 2), labels, self.weight, **each),
            F.cross_entropy(y.flatten(0, 1), labels.flatten(), label_smoothing=0.1, **each).view(-1, 6),
            y.gather(2, labels.clamp(min=0)[..., None]) - y.logsumexp(2, True),
            F.one_hot(labels.clamp(min=0), 3) * y,
            F.binary_cross_entropy_with_logits(y, wanted, pos_weight=self.weight, **each),
            F.binary_cross_entropy(y.sigmoid(), wanted, **each),
            F.kl_div(y.log_softmax(2), wanted, **each),
            F.cosine_similarity(y, wanted, 2),
            torch.maximum(0.9 * (wanted - y), -0.1 * (wanted - y)),
            *(loss(y, wanted, **each) for loss in (F.mse_loss, F.l1_loss, F.smooth_l1_loss, F.huber_loss, F.poisson_nll_loss)),
        ]
        return torch.stack([part.flatten(1).mean(1) for part in parts], 1)


def labelled():
    labels = torch.randint(0, 3, (ROWS, 6))
    labels[1, :2] = -100
    return dict(x=floats(6, 5), labels=labels, wanted=torch.rand(ROWS, 6, 3))


# The models whose names end in -training are exported in training mode. Those that end in -fresh get no noise.
ARCHITECTURES = {
    'llama': lambda: (hub('LlamaForCausalLM', **DECODER, tie_word_embeddings=True), text()),
    'neox-training': lambda: (hub('GPTNeoXForCausalLM', **TEXT, rotary_pct=0.5), dict(input_ids=ids())),
    'unet': lambda: (unet(), dict(x=floats(3, 8, 8))),
    'autoencoder': lambda: (autoencoder(), dict(x=floats(5))),
    'norms': lambda: (norms(), dict(x=floats(3, 5, 5))),
    'norms-training': lambda: (norms(), dict(x=floats(3, 5, 5))),
    'dropout-training': lambda: (chain(nn.Linear(5, 8), nn.Dropout(0.5), nn.Dropout1d(0.25), nn.TransformerEncoderLayer(8, 2, 12, batch_first=True)), dict(x=floats(6, 5))),
    'indexing': lambda: (indexing(), dict(x=floats(6, 5))),
    'functions': lambda: (functions(), dict(x=floats(3, 4, 4))),
    'lengths-training': lambda: (lengths(), dict(x=floats(3, 5))),
    'detached': lambda: (detached(), dict(x=floats(5))),
    'twins-fresh': lambda: (twins(), dict(x=floats(6, 5))),
    'losses': lambda: (Losses(), labelled()),
    'dlrm': lambda: (Dlrm(), dict(dense=floats(5), sparse=ids(3))),
    'lstm': lambda: (tagger(), dict(x=text()['input_ids'])),
    'gru': lambda: (gru(), dict(x=floats(6, 5))),
    'tcn': lambda: (tcn(), dict(x=floats(3, 10))),
    'gpt2': lambda: (hub('GPT2LMHeadModel', vocab_size=20, n_positions=16, n_embd=8, n_layer=1, n_head=2), text()),
    'mixtral': lambda: (hub('MixtralForCausalLM', **dict(DECODER, num_attention_heads=4, num_key_value_heads=2),
                            num_local_experts=3, experts_implementation='batched_mm'), text()),
    'transformer': lambda: (transformer(), dict(x=floats(6, 8))),
    't5': lambda: (hub('T5ForConditionalGeneration', vocab_size=20, d_model=8, d_kv=4, d_ff=12, num_layers=1, num_heads=2, attn_implementation='eager'),
                   dict(text(), decoder_input_ids=ids(5))),
    'bert': lambda: (hub('BertForMaskedLM', **TEXT), text()),
    'albert': lambda: (hub('AlbertForSequenceClassification', **dict(TEXT, num_hidden_layers=2), embedding_size=6), text()),
    'whisper': lambda: (hub('WhisperForConditionalGeneration', **PAIRS, num_mel_bins=5, max_source_positions=6, max_target_positions=8),
                        dict(input_features=floats(5, 12), decoder_input_ids=ids(5))),
    'wav2vec2': lambda: (hub('Wav2Vec2ForCTC', **SMALL, vocab_size=7, conv_dim=(6, 6), conv_stride=(3, 2), conv_kernel=(5, 3), num_conv_pos_embeddings=4,
                             num_conv_pos_embedding_groups=2, mask_time_prob=0.0), dict(input_values=floats(50))),
    'hubert': lambda: (hub('HubertForSequenceClassification', **SMALL, conv_dim=(6, 6), conv_stride=(3, 2), conv_kernel=(5, 3), num_conv_pos_embeddings=4,
                           num_conv_pos_embedding_groups=2, mask_time_prob=0.0, classifier_proj_size=4),
                       dict(input_values=floats(50), attention_mask=(torch.arange(50) < torch.tensor([[50], [30], [40], [45]])).long())),
    'bags': lambda: (bags(), dict(x=text()['input_ids'])),
    'quantiser': lambda: (quantiser(), dict(x=floats(6, 3))),
    'yolos': lambda: (hub('YolosForObjectDetection', **dict(SMALL, num_hidden_layers=2), image_size=[16, 16], patch_size=4, num_detection_tokens=3), image(12)),
    'segformer': lambda: (hub('SegformerForSemanticSegmentation', num_encoder_blocks=2, depths=[1, 1], sr_ratios=[2, 1], hidden_sizes=[6, 8], patch_sizes=[3, 3],
                              strides=[2, 2], num_attention_heads=[1, 2], mlp_ratios=[1, 1], decoder_hidden_size=6), image(8)),
    'convnext': lambda: (hub('ConvNextForImageClassification', num_stages=2, hidden_sizes=[6, 8], depths=[1, 1]), image()),
    'mobilenet': lambda: (mobilenet(), image()),
    'qwen3': lambda: (hub('Qwen3ForCausalLM', **DECODER), text()),
    'swin': lambda: (hub('SwinForImageClassification', image_size=8, patch_size=2, embed_dim=6, depths=[2], num_heads=[2], window_size=2, mlp_ratio=1.0,
                         attn_implementation='eager'), image(8)),
    'deberta': lambda: (hub('DebertaV2ForSequenceClassification', **TEXT, relative_attention=True, pos_att_type=['p2c', 'c2p'], position_buckets=4,
                            norm_rel_ebd='layer_norm', share_att_key=True, pooler_hidden_size=8), text()),
    'clip': lambda: (hub('CLIPTextModelWithProjection', **TEXT, projection_dim=5), text()),
    'efficientnet': lambda: (hub('EfficientNetForImageClassification', width_coefficient=0.01, depth_coefficient=1.0, kernel_sizes=[3, 3], in_channels=[32, 16],
                                 out_channels=[16, 24], strides=[1, 2], num_block_repeats=[1, 1], expand_ratios=[1, 2], hidden_dim=16), image()),
    'bart': lambda: (hub('BartForConditionalGeneration', **PAIRS, max_position_embeddings=16), dict(text(), decoder_input_ids=ids(5))),
    'gemma': lambda: (hub('Gemma2ForCausalLM', **DECODER, sliding_window=3), text()),
    'phi': lambda: (hub('Phi3ForSequenceClassification', **DECODER), text()),
    'roberta': lambda: (hub('RobertaForQuestionAnswering', **TEXT), text()),
}
