"""Skips the system tests that need Linux namespaces if this user cannot create them."""

import pytest

from network import can_create_namespaces


@pytest.fixture(scope="session")
def namespaces():
    if not can_create_namespaces():
        pytest.skip("no permission to create namespaces; run as root")
