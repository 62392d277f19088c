"""The program and its executors declare the same records; see wire_codec.hpp."""

import dataclasses
import importlib
import re
from pathlib import Path
from typing import Optional, Union, get_args

import pytest
import torch

import caps_runtime as caps
from caps_runtime._executor import transport
from caps_runtime._executor.protocols.declarations import describe_instance
from caps_runtime._executor.transport import codec, program_wire, protocol_wire
from caps_runtime._executor.transport.channel import records_of
from caps_runtime._executor.transport.tensors import Tensors

BRIDGE = Path(__file__).parents[4] / "runtime/bridge"
FILES = [*BRIDGE.glob("*/*_wire.hpp"), *Path(transport.__file__).parent.glob("*_wire.py")]
EXECUTORS = {
    "program_wire": "_launch.executor",
    "protocol_wire": "_executor.protocols.protocol_executor",
    "task_wire": "_executor.tasks.executor",
}
PYTHON_TYPES = {
    "bool": bool,
    "int64_t": int,
    "node_id": int,
    "uint64_t": codec.UInt64,
    "size_t": codec.UInt64,
    "double": float,
    "string": str,
    "binary_data": bytes,
    "ScalarType": codec.DType,
    "Tensor": torch.Tensor,
    "Tensors": Tensors,
    "optional": Optional,
    "vector": list,
    "map": dict,
    "variant": Union,
    "done": None,
}


def python_records(stem):
    return records_of(importlib.import_module(f"{transport.__name__}.{stem}"))


def python_type(cpp_type, records):
    text = re.sub(r"\w+::", "", cpp_type).replace("vector<named_tensor>", "Tensors")
    # The C++ type becomes a Python expression: vector<int64_t> evaluates to list[int].
    return eval(text.replace("<", "[").replace(">", "]"), {**records, **PYTHON_TYPES})


def cpp_structs(stem):
    """Yields the name, the fields as (name, type), and the type aliases of each struct."""
    text = re.sub(r"//.*|static constexpr .*", "", next(BRIDGE.glob(f"*/{stem}.hpp")).read_text())
    structs = re.findall(r"^struct (\w+) \{(|.*?\n)\};", text, re.M | re.S)
    assert len(structs) == len(re.findall(r"\bstruct\b", text))
    for name, body in structs:
        fields, aliases = [], {}
        for member in " ".join(body.split()).split(";")[:-1]:
            if alias := re.fullmatch(r" ?using (\w+) = (.*)", member):
                aliases[alias[1]] = alias[2]
            elif "operator==" not in member:
                field = re.fullmatch(r" ?([\w:<>, ]+) (\w+)(\{.*\}| = .*)?", member)
                assert field, f"{name}: '{member}' is not a field"
                fields.append((field[2], field[1]))
        yield name, fields, aliases


@pytest.mark.parametrize("stem", sorted({file.stem for file in FILES}))
def test_both_sides_declare_the_same_fields(stem):
    records = python_records(stem)
    assert {name for name, _, _ in cpp_structs(stem)} == set(records)
    for name, fields, aliases in cpp_structs(stem):
        expected = [(field, python_type(cpp_type, records)) for field, cpp_type in fields]
        declared = [(field.name, field.type) for field in dataclasses.fields(records[name])]
        assert declared == expected, name
        results = [get_args(base)[0] for base in getattr(records[name], "__orig_bases__", ())]
        assert results == ([records[aliases["result"]]] if "result" in aliases else []), name
        codec.codec_of(records[name])


@pytest.mark.parametrize("stem", EXECUTORS)
def test_each_request_has_a_method_that_returns_its_reply(stem):
    records = python_records(stem)
    scope = vars(importlib.import_module(f"caps_runtime.{EXECUTORS[stem]}"))
    (executor,) = [
        value for value in scope.values() if isinstance(value, type) and "records" in vars(value)
    ]
    for name, _, aliases in cpp_structs(stem):
        if reply := aliases.get("reply"):
            annotations = getattr(executor, name).__annotations__.values()
            declared = [eval(annotation, scope) for annotation in annotations]
            assert declared == [records[name], python_type(reply, records)], name


@pytest.mark.parametrize(
    "base", [caps.Protocol, caps.PeerProtocol, caps.FederatedProtocol, caps.Compressor]
)
def test_each_trait_of_a_base_class_has_a_field(base):
    message = b"".join(codec.encode(describe_instance(base())))
    assert (
        b"".join(codec.encode(codec.decode(message, protocol_wire.InstanceDescription))) == message
    )


def test_a_wrong_type_names_its_field():
    with pytest.raises(codec.WireError, match="compute: invalid 'work': workload: invalid 'flops'"):
        codec.encode(program_wire.Compute(program_wire.Workload(1, "2", 3), None))


def test_a_malformed_message_is_refused():
    result = program_wire.OperationResult({"sum": torch.ones(2, 3)}, 1, False)
    message = b"".join(codec.encode(program_wire.Resume(5, {7: result}, [2])))
    assert codec.decode(message, program_wire.Resume).completed[7].tensors["sum"].sum() == 6
    other = b"".join(codec.encode(program_wire.CountStep()))
    for malformed in [other, message + b"\0", *(message[:end] for end in range(len(message)))]:
        with pytest.raises(codec.WireError, match="'resume' is malformed"):
            codec.decode(malformed, program_wire.Resume)
