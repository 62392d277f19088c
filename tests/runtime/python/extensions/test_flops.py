"""The FLOP formulas of launched programs and target models, against independent counts."""

import pytest
import torch
from pytest import approx
from torch.nn import functional

from caps_runtime._launch.flops import formulas
from caps_runtime._target_flops import FlopCounter, flops_per_token


def count(function, *inputs):
    """Returns the FLOPs of the forward and of the backward pass."""
    with FlopCounter() as forward:
        result = function(*inputs)
    with FlopCounter() as backward:
        result.sum().backward()
    return forward.total, backward.total


def ones(*shapes):
    return [torch.ones(shape, requires_grad=True) for shape in shapes]


@pytest.mark.parametrize(
    ("name", "shapes", "options"),
    [
        ("conv1d", [(2, 6, 9), (6, 1, 4)], {"groups": 6}),
        ("conv2d", [(2, 4, 9, 8), (6, 4, 3, 2)], {"stride": 2}),
        ("conv2d", [(2, 4, 9, 8), (6, 2, 3, 2)], {"groups": 2, "dilation": 2}),
        ("conv3d", [(1, 3, 4, 5, 6), (6, 1, 2, 2, 2)], {"groups": 3}),
        ("conv_transpose2d", [(2, 4, 5, 3), (4, 3, 3, 2)], {"groups": 2, "stride": 2}),
        ("mm", [(2, 3), (3, 5)], {}),
        ("bmm", [(7, 2, 3), (7, 3, 5)], {}),
        ("addmm", [(5,), (2, 3), (3, 5)], {}),
        ("addbmm", [(5,), (7, 2, 3), (7, 3, 5)], {}),
        ("baddbmm", [(5,), (7, 2, 3), (7, 3, 5)], {}),
        ("mv", [(2, 3), (3,)], {}),
        ("addmv", [(2,), (2, 3), (3,)], {}),
        ("dot", [(3,), (3,)], {}),
    ],
)
@pytest.mark.parametrize("is_frozen", [False, True])
def test_a_product_costs_its_multiplications(name, shapes, options, is_frozen):
    """If all factors are 1, the sum of a result is the number of its multiplications."""
    inputs = [*map(torch.zeros, shapes[:-2]), *ones(*shapes[-2:])]
    inputs[-1].requires_grad_(not is_frozen)
    forward, backward = count(lambda: getattr(torch, name)(*inputs, **options))
    assert forward == 2 * getattr(torch, name)(*inputs, **options).sum()
    if len(shapes[-1]) > 1:  # with a vector, a gradient is an elementwise product, which is free
        assert backward == 2 * sum(tensor.grad.sum() for tensor in inputs if tensor.requires_grad)


@pytest.mark.parametrize("key_heads", [4, 2])
def test_fused_attention_costs_its_products_and_the_scores_again(key_heads):
    """The forward pass has two products. The backward pass has four, and recomputes the scores."""
    inputs = ones((3, 4, 5, 8), *[(3, key_heads, 7, 8)] * 2)
    scores = 2 * (3 * 4 * 5 * 7) * 8
    counted = count(lambda: functional.scaled_dot_product_attention(*inputs, enable_gqa=True))
    assert counted == (2 * scores, 5 * scores)


def test_fused_layers_cost_their_products():
    [tokens] = ones((2, 50, 8))
    attention = torch.nn.MultiheadAttention(8, 2, batch_first=True).eval()
    with torch.no_grad(), FlopCounter() as counter:
        attention(tokens, tokens, tokens)
    assert counter.total == 2 * 100 * (4 * 8 * 8 + 2 * 50 * 8)
    lstm = torch.nn.LSTM(8, 5, batch_first=True, bidirectional=True)
    forward, backward = count(lambda: lstm(tokens)[0])
    assert forward == 2 * 100 * 2 * 4 * 5 * (8 + 5)
    assert backward == approx(2 * forward, rel=0.01)  # the initial state needs no gradient


@pytest.mark.parametrize(
    "layer",
    [
        torch.nn.RNN(3, 5),
        torch.nn.GRU(3, 5, num_layers=3, bidirectional=True),
        torch.nn.LSTM(3, 5, num_layers=2, bidirectional=True, proj_size=4),
    ],
)
def test_cudnn_multiplies_each_token_by_each_weight(layer):
    mode = ["RNN_RELU", "RNN_TANH", "LSTM", "GRU"].index(layer.mode)
    known = vars(layer) | {"input": torch.ones(7, 2, 3), "mode": mode}
    weights = sum(weight.numel() for weight in layer.parameters() if weight.dim() == 2)
    for name, passes in {"_cudnn_rnn": 1, "_cudnn_rnn_backward": 2}.items():
        parameters = getattr(torch.ops.aten, name).default._schema.arguments
        arguments = [known.get(parameter.name) for parameter in parameters]
        assert formulas()[name](*arguments, out_val=None) == passes * 2 * 14 * weights


@pytest.mark.parametrize(
    ("left", "right", "products"),
    [
        ((2, 3), (3, 5), 1),
        ((2, 3), (7, 3, 5), 1),
        ((7, 2, 3), (3, 5), 1),
        ((7, 2, 3), (7, 3, 5), 7),
    ],
)
def test_groups_divide_the_matrix_of_a_grouped_product(left, right, products):
    assert formulas()["_grouped_mm"](*ones(left, right)) == products * 2 * 2 * 3 * 5


@pytest.mark.parametrize(
    "name",
    [
        "convnext_tiny",
        "efficientnet_b0",
        "mobilenet_v2",
        "regnet_y_400mf",
        "resnet18",
        "resnext50_32x4d",
        "shufflenet_v2_x1_0",
        "swin_t",
        "vgg11",
        "vit_b_16",
    ],
)
def test_torchvision_models_cost_their_published_flops(name):
    models = pytest.importorskip("torchvision.models")
    with torch.device("cpu" if name.startswith("regnet") else "meta"):  # it computes its widths
        model = models.get_model(name)
    forward, backward = count(model.to("meta"), torch.ones(1, 3, 224, 224, device="meta"))
    published = models.get_model_weights(name).IMAGENET1K_V1.meta["_ops"]  # 10^9 multiplications
    assert forward == approx(2e9 * published, rel=0.01)
    assert 1.9 < backward / forward <= 2  # the image needs no gradient


@pytest.mark.parametrize("name", ["bert", "gpt2", "llama", "mamba", "mixtral"])
def test_a_step_of_a_target_is_three_forward_passes(name):
    transformers = pytest.importorskip("transformers")
    config = transformers.AutoConfig.for_model(name, num_hidden_layers=1)
    with torch.device("meta"):
        model = transformers.AutoModel.from_config(config)
        step = 16 * flops_per_token(model, 16)
        with FlopCounter() as forward:
            model(torch.zeros(1, 16, dtype=torch.long))
    assert step == approx(3 * forward.total, rel=0.01)
