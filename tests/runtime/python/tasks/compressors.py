"""Subclasses of `Compressor` for test_compressors.py."""

import torch

import caps_runtime as caps


class Sign(caps.Compressor):
    fixed_size = True

    def compress(self, value):
        return {"signs": value.sign().to(torch.int8), "scale": value.abs().mean()}

    def decompress(self, parts, numel):
        return parts["scale"] * parts["signs"].double()


class TopK(caps.Compressor):
    """The built-in top_k."""

    ratio = caps.option(0.25, "fraction of the elements to send", min=0.01, max=1)
    field_sizes = {"index": "proportional", "values": "proportional"}

    @property
    def retained_fraction(self):
        return self.ratio

    def select(self, value, count):
        return value.abs().sort(descending=True, stable=True).indices[:count]

    def compress(self, value):
        index = self.select(value, max(1, int(self.ratio * len(value) + 0.5)))
        return {"index": index.int(), "values": value[index]}

    def decompress(self, parts, numel):
        return parts["values"].new_zeros(numel).index_put([parts["index"].long()], parts["values"])


class RandomK(TopK):
    def select(self, value, count):
        return torch.randperm(len(value))[:count]


class Faulty(Sign):
    unbiased = caps.option(False, "the trait")
    sending = caps.option("{'x': value}", "the result of compress")
    restoring = caps.option("parts['x']", "the result of decompress")

    def compress(self, value):
        return eval(self.sending)

    def decompress(self, parts, numel):
        return eval(self.restoring)
