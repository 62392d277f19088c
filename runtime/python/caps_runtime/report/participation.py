"""Charts of how often the clients of a federated run took part, from its clients.csv."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pandas as pd

from .. import _files
from .._errors import DataError
from ..figures.lines import Axis, Line, LineChart
from .data import RunData

_COUNTS = ("sampled", "accepted", "late", "lost")
#: The word and the axis for each column that describes a client.
_PROPERTIES = {
    "steps_per_second": ("speed", Axis("speed (steps per second)")),
    "online_fraction": ("availability", Axis("time online", "percent")),
}
#: A chart has at most this many points, each the mean of a group of similar clients.
_GROUPS_MAX = 10


def participation_charts(run: RunData) -> list[LineChart]:
    """Return a chart for each of speed and availability in which the clients differ."""
    clients = _read_clients(run)
    charts = []
    for column, (word, axis) in _PROPERTIES.items():
        known = clients[np.isfinite(clients[column])]
        values = known[column]
        if known.empty or np.allclose(values, values.iloc[0], rtol=1e-6, atol=0):
            continue
        title, groups = f"Participation by {word}", values
        if values.nunique() > _GROUPS_MAX:
            title += ", mean of each tenth of the clients"
            groups = values.rank(method="min").sub(1) * _GROUPS_MAX // len(values)
        means = known.groupby(groups.to_numpy()).mean()
        lines = [
            Line(name, means[column].to_numpy(), means[name].to_numpy(), color=color)
            for color, name in enumerate(_COUNTS)
            if means[name].any()
        ]
        charts.append(
            LineChart(f"participation_by_{word}", title, axis, Axis("times per client"), lines)
        )
    return charts


def _read_clients(run: RunData) -> pd.DataFrame:
    """Return no rows if the run has no participation, or was read from its recording alone."""
    columns = [*_COUNTS, *_PROPERTIES]
    try:
        with _files.open_regular(Path(run.source) / "clients.csv") as stream:
            return pd.read_csv(stream, usecols=columns, dtype=float)
    except (DataError, ValueError):
        return pd.DataFrame(columns=columns, dtype=float)
