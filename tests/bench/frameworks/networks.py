"""PyTorch modules; all but the small ResNet have the state dictionary of a built-in model."""

import functools

import torch
from gpt_task import GPT, CausalAttention
from safetensors.torch import load_file, save_file
from torch import nn
from torch.nn import functional as F

from workloads import CONTEXT_LENGTH, GPT_SIZE, MLP_LAYERS, VOCABULARY

# As in the built-in models, ReLU works in place and follows pooling, where it is cheaper.


def mlp(hidden):
    model = nn.Sequential(nn.Flatten())
    for layer, (inputs, outputs) in enumerate(zip([784, *hidden], [*hidden, 10]), start=1):
        model.add_module(f"fc{layer}", nn.Linear(inputs, outputs))
        model.add_module(f"relu{layer}", nn.ReLU(inplace=True))
    return model[:-1]


class LeNet5(nn.Module):
    def __init__(self):
        super().__init__()
        self.conv1, self.conv2 = nn.Conv2d(1, 6, 5, padding=2), nn.Conv2d(6, 16, 5)
        self.fc1, self.fc2, self.fc3 = nn.Linear(400, 120), nn.Linear(120, 84), nn.Linear(84, 10)

    def forward(self, x):
        x = F.max_pool2d(self.conv1(x), 2).relu_()
        x = F.max_pool2d(self.conv2(x), 2).relu_().flatten(1)
        return self.fc3(self.fc2(self.fc1(x).relu_()).relu_())


class CNN1(nn.Module):
    def __init__(self):
        super().__init__()
        self.conv1, self.conv2 = nn.Conv2d(1, 32, 3), nn.Conv2d(32, 64, 3)
        self.fc1, self.fc2 = nn.Linear(9216, 128), nn.Linear(128, 10)
        self.dropout1, self.dropout2 = nn.Dropout(0.25), nn.Dropout(0.5)

    def forward(self, x):
        x = F.max_pool2d(self.conv2(self.conv1(x).relu_()), 2).relu_()
        return self.fc2(self.dropout2(self.fc1(self.dropout1(x).flatten(1)).relu_()))


def convolution(inputs, outputs, size, stride=1):
    return nn.Conv2d(inputs, outputs, size, stride, size // 2, bias=False), nn.BatchNorm2d(outputs)


class BasicBlock(nn.Module):
    def __init__(self, inputs, outputs):
        super().__init__()
        stride = outputs // inputs
        self.conv1, self.bn1 = convolution(inputs, outputs, 3, stride)
        self.conv2, self.bn2 = convolution(outputs, outputs, 3)
        self.shortcut = nn.Sequential(*convolution(inputs, outputs, 1, 2) if stride > 1 else ())

    def forward(self, x):
        residual = self.bn2(self.conv2(self.bn1(self.conv1(x)).relu_()))
        return residual.add_(self.shortcut(x)).relu_()


class ResNet18(nn.Module):
    def __init__(self):
        super().__init__()
        self.conv1, self.bn1 = convolution(1, 64, 3)
        self.layer1, self.layer2, self.layer3, self.layer4 = (
            nn.Sequential(BasicBlock(inputs, outputs), BasicBlock(outputs, outputs))
            for inputs, outputs in [(64, 64), (64, 128), (128, 256), (256, 512)]
        )
        self.linear = nn.Linear(512, 10)

    def forward(self, x):
        x = self.layer1(self.bn1(self.conv1(x)).relu_())
        return self.linear(self.layer4(self.layer3(self.layer2(x))).mean((2, 3)))


def small_resnet():
    """Has many small tensors, and buffers."""
    blocks = [BasicBlock(16, 16) for _ in range(9)]
    head = nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(16, 10)
    return nn.Sequential(nn.Conv2d(1, 16, 3, stride=4, padding=1), *blocks, *head)


class FusedAttention(CausalAttention):
    def forward(self, x):
        query, key, value = self.c_attn(x).unflatten(2, (3, self.heads, -1)).permute(2, 0, 3, 1, 4)
        heads = F.scaled_dot_product_attention(query, key, value, is_causal=True)
        return self.c_proj(heads.transpose(1, 2).flatten(2))


def gpt():
    model = GPT(VOCABULARY, CONTEXT_LENGTH, **GPT_SIZE)
    for block in model.transformer.h:
        fused = FusedAttention(GPT_SIZE["width"], GPT_SIZE["heads"])
        fused.load_state_dict(block.attn.state_dict())
        block.attn = fused
    return model


NETWORKS = {
    "lenet5": LeNet5,
    "cnn1": CNN1,
    "resnet18": ResNet18,
    "small_resnet": small_resnet,
    "gpt": gpt,
    **{name: functools.partial(mlp, hidden) for name, hidden in MLP_LAYERS.items()},
}


def load_model(workload, path):
    model = NETWORKS[workload.model]()
    model.load_state_dict(load_file(path))
    return model.to(memory_format=getattr(torch, workload.memory_format))


def save_model(model, path):
    state = model.state_dict().items()
    save_file(
        {key: tensor.clone(memory_format=torch.contiguous_format) for key, tensor in state}, path
    )


def make_optimizer(workload, parameters, **changes):
    is_fused = workload.is_tuned or workload.optimizer != "SGD"
    return getattr(torch.optim, workload.optimizer)(
        parameters, **(workload.options | changes), fused=is_fused
    )


def loss(model, batch):
    inputs, targets = batch
    return F.cross_entropy(model(inputs).flatten(0, -2), targets.flatten())
