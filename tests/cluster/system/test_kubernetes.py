"""Validates the guide's manifest against the Kubernetes schema. It is never deployed."""

import pytest
import yaml
from kubernetes_validate import ValidationError, validate

from guide import code_block

MANIFEST = code_block("kind: StatefulSet")


def validate_manifest(text, version):
    for resource in yaml.safe_load_all(text):
        validate(resource, version, strict=True)


@pytest.mark.parametrize("version", ["1.25", "1.37"])
def test_manifest_is_valid(version):
    validate_manifest(MANIFEST, version)


def test_misspelled_key_is_rejected():
    with pytest.raises(ValidationError):
        validate_manifest(MANIFEST.replace("mountPath", "mountpath"), "1.37")
