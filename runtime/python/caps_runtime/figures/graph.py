"""Node-link diagrams of communication graphs, and the command `draw-topologies`."""

from __future__ import annotations

import cmath
import json
import math
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path as FilePath
from typing import Any

from matplotlib.axes import Axes
from matplotlib.patches import Circle, PathPatch, Polygon
from matplotlib.path import Path

from .. import _files
from . import style
from .picture import Picture, figure_of, titled_axes

#: Maps a pair of sender and receiver to the mixing weight, or None if it is unknown.
Weights = Mapping[tuple[int, int], float | None]

# Positions are complex numbers, in hundredths of an inch from the center.
_HALF_WIDTH, _HALF_HEIGHT = 320, 190
#: More edge labels would overlap.
_EDGE_LABELS_MAX = 36
_TOLERANCE = 1e-12


@dataclass
class Node:
    """The appearance of a node. Servers are drawn at the center, and former members faded."""

    tooltip: str
    is_server: bool = False
    #: False for a node that had left the run by its end.
    is_member: bool = True
    #: A site aggregator lies between the center and its clients.
    is_site: bool = False


def weights_of(edges: Sequence[Mapping[str, Any]]) -> Weights:
    """Index the runtime's edge records, which have the fields from, to and weight."""
    return {(edge["from"], edge["to"]): edge["weight"] for edge in edges}


def common_weight(weights: Weights) -> float | None:
    """Return the weight if all edges have the same."""
    values = [weight for weight in weights.values() if weight is not None]
    if not values or len(values) < len(weights) or max(values) - min(values) > _TOLERANCE:
        return None
    return values[0]


@style.context()
def diagram(
    name: str, title: str, nodes: Sequence[Node], weights: Weights, columns: int = 0
) -> Picture:
    """Draw a graph. Edges without a reverse get an arrowhead, and unequal weights a label.

    Args:
        name: The file name, without a suffix.
        nodes: Indexed by node id.
        columns: The number of columns of a grid layout; 0 for a circular layout.
    """
    axes = titled_axes(title, height=_HALF_HEIGHT / 50, left=0, right=0, bottom=0)
    axes.set(xlim=(-_HALF_WIDTH, _HALF_WIDTH), ylim=(_HALF_HEIGHT, -_HALF_HEIGHT))
    axes.set_axis_off()
    places = _grid_layout(len(nodes), columns) if columns else _circular_layout(nodes, weights)
    # The more nodes there are, the smaller each is drawn.
    radius = next((size for most, size in [(16, 17), (30, 12), (64, 8)] if len(nodes) <= most), 4)
    # Draw each pair of opposite edges once, as a quadratic Bezier curve. In a grid, an edge is bent
    # if a straight line would pass through other nodes.
    edges = [
        (source, target)
        for source, target in weights
        if source < target or (target, source) not in weights
    ]
    are_unequal = common_weight(weights) is None
    heaviest = max((weight or 0 for weight in weights.values()), default=0)
    for source, target in edges:
        there, back = weights[source, target], weights.get((target, source))
        is_directed = (target, source) not in weights
        strength = there / heaviest if there and are_unequal else 0.35
        bend = 0.3 if columns and _passes_through_nodes(source, target, columns) else 0
        start, end = places[source], places[target]
        control = (start + end) / 2 + 1j * bend * (end - start)
        _draw_edge(axes, [start, control, end], strength, _edge_tooltip(source, target, weights))
        if is_directed:
            _draw_arrowhead(axes, control, end, radius)
        if there is not None and are_unequal and len(edges) <= _EDGE_LABELS_MAX:
            text = f"{there:.3g}"
            if back is not None and abs(there - back) > _TOLERANCE:
                text += f" | {back:.3g}"
            # The label lies at the fraction t of the curve. In a dense graph it avoids the
            # midpoint, where many edges cross.
            t = 0.62 if is_directed else 0.3 if len(edges) > len(nodes) else 0.5
            place = (1 - t) ** 2 * start + 2 * t * (1 - t) * control + t**2 * end
            background = {"facecolor": style.PAPER, "edgecolor": "none", "pad": 1}
            axes.text(*_xy(place), text, size=7.5, ha="center", va="center", bbox=background)
    for number, (node, place) in enumerate(zip(nodes, places)):
        _draw_node(axes, node, number, place, radius)
    return Picture(name, title, figure_of(axes))


def main(arguments: Sequence[str]) -> None:
    """Draw the graphs of `caps_runtime topology`, from standard input, into `arguments[0]`."""
    for graph in json.load(sys.stdin.buffer):
        kind, count = graph["kind"], graph["nodes"]
        nodes = [Node(f"node {number}") for number in range(count)]
        picture = diagram(kind, f"{kind} of {count} nodes", nodes, weights_of(graph["edges"]))
        _files.write(FilePath(arguments[0], f"{kind}.svg"), picture.svg)


def _grid_layout(count: int, columns: int) -> list[complex]:
    rows = math.ceil(count / columns)
    # The margins hold the arcs of a torus.
    dx, dy = min(110, 480 / max(1, columns - 1)), min(110, 230 / max(1, rows - 1))
    return [
        complex((i % columns - (columns - 1) / 2) * dx, (i // columns - (rows - 1) / 2) * dy)
        for i in range(count)
    ]


def _circular_layout(nodes: Sequence[Node], weights: Weights) -> list[complex]:
    """Return the position of each node. `nodes` lists training nodes, then servers, then sites.

    The training nodes lie on an ellipse, starting at the top, and the servers at its center. Each
    site aggregator lies between the center and the middle one of its clients.
    """

    def ellipse(count: int, width: float, height: float) -> list[complex]:
        turns = [cmath.rect(1, 2 * math.pi * i / count - math.pi / 2) for i in range(count)]
        return [complex(width * turn.real, height * turn.imag) for turn in turns]

    servers = sum(node.is_server for node in nodes)
    others = len(nodes) - servers - sum(node.is_site for node in nodes)
    inner = 46 if servers > 1 else 0
    places = ellipse(others, 270 if others > 12 else 190, 158) + ellipse(servers, inner, inner)
    for site in range(len(places), len(nodes)):
        clients = [places[node] for node in range(others) if (site, node) in weights] or places
        middle = (clients[(len(clients) - 1) // 2] + clients[len(clients) // 2]) / 2
        places.append(0.55 * middle)
    return places


def _passes_through_nodes(source: int, target: int, columns: int) -> bool:
    """Return whether other nodes of a grid lie between `source` and `target`, as in a torus."""
    rows_apart = abs(source // columns - target // columns)
    columns_apart = abs(source % columns - target % columns)
    return min(rows_apart, columns_apart) == 0 and max(rows_apart, columns_apart) > 1


def _edge_tooltip(source: int, target: int, weights: Weights) -> str:
    return "; ".join(
        f"{edge[0]} to {edge[1]}"
        + ("" if weights[edge] is None else f": weight {weights[edge]:.6g}")
        for edge in [(source, target), (target, source)]
        if edge in weights
    )


def _draw_edge(axes: Axes, bezier: Sequence[complex], strength: float, tooltip: str) -> None:
    path = Path([_xy(point) for point in bezier], [Path.MOVETO, Path.CURVE3, Path.CURVE3])
    edge = PathPatch(path, fill=False, edgecolor=style.FRAME, linewidth=0.6 + 2.2 * strength)
    style.add_tooltip(axes.add_artist(edge), tooltip)


def _draw_arrowhead(axes: Axes, origin: complex, target: complex, radius: float) -> None:
    direction = cmath.rect(1, cmath.phase(target - origin))
    tip, back = target - direction * (radius + 1), direction * min(10, radius + 2)
    corners = [tip, tip - back * (1 + 0.5j), tip - back * (1 - 0.5j)]
    axes.add_artist(Polygon([_xy(corner) for corner in corners], color=style.FRAME, linewidth=0))


def _draw_node(axes: Axes, node: Node, number: int, place: complex, radius: float) -> None:
    paint = {
        "facecolor": style.PALETTE[2 if node.is_site else node.is_server],
        "edgecolor": style.PAPER,
    }
    if not node.is_member:
        paint = {"facecolor": style.GRID, "edgecolor": style.FRAME, "linestyle": "--"}
    style.add_tooltip(axes.add_artist(Circle(_xy(place), radius, zorder=4, **paint)), node.tooltip)
    if radius >= 8:
        color = style.PAPER if node.is_member else style.INK
        text = axes.text(*_xy(place), str(number), color=color, ha="center", va="center_baseline")
        text.set(fontsize=min(9, 0.8 * radius), zorder=5)
        style.add_tooltip(text, node.tooltip)


def _xy(point: complex) -> tuple[float, float]:
    return point.real, point.imag
