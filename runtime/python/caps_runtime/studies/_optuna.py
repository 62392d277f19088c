"""Creates Optuna studies. Importing Optuna takes a second, so only searches import this.

They are throwaway objects that draw the rows of a random search or decide on early stopping.
Optuna runs no trials here. A caller that minimizes must negate its values.
"""

from __future__ import annotations

from typing import Any

import optuna


def create_study(**options: Any) -> optuna.Study:
    """Return a study in memory, without the log message that announces it."""
    verbosity = optuna.logging.get_verbosity()
    optuna.logging.set_verbosity(optuna.logging.WARNING)
    try:
        return optuna.create_study(direction="maximize", **options)
    finally:
        optuna.logging.set_verbosity(verbosity)
