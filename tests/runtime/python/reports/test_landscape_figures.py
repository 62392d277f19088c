"""The scale, contours and figures of a loss landscape."""

import json
from xml.etree import ElementTree

import numpy as np
import pytest

from caps_runtime.figures import style
from caps_runtime.figures.landscape import Landscape, LossScale, contour_figure, surface_figure

pytestmark = pytest.mark.filterwarnings("error::UserWarning", "error::RuntimeWarning")

PATH = np.array([[-0.8, 0.3], [-0.4, 0.1], [0, 0]])


def landscape_of(loss, columns, rows, explained=None):
    """The function `loss` on [-1, 1] x [-1, 1]."""
    alpha, beta = np.linspace(-1, 1, columns), np.linspace(-1, 1, rows)
    trajectories = {"one & $only$": PATH, "_other": 2 * PATH}
    return Landscape("a <b>", alpha, beta, loss(*np.meshgrid(alpha, beta)), trajectories, explained)


def texts_of(svg):
    return {text.strip() for text in ElementTree.fromstring(svg).itertext()}


def contour_lines(landscape, level):
    """Returns the points of each line that the contour plot has at a loss."""
    index = list(LossScale(landscape.loss).levels.round(9)).index(level)
    axes = contour_figure(landscape).axes[0]
    (outlines,) = [
        collection for collection in axes.collections if collection.get_linewidth()[0] == 0.5
    ]
    path = outlines.get_paths()[index]
    return np.split(path.vertices, np.flatnonzero(path.codes == path.MOVETO)[1:])


def test_a_wide_range_of_losses_has_round_logarithmic_levels():
    scale = LossScale(np.array([0.01, 100]))
    assert 5 <= len(scale.levels) <= 12
    assert {"0.1", "1", "10"} <= set(scale.labels())
    losses = np.array([0.01, 1, 100, np.nan, np.inf])
    assert scale.height(losses) == pytest.approx([0, 0.5, 1, 1, 1])
    shades = scale.colors()["norm"](scale.bands[:-1])
    assert shades[0] == 0 and all(np.diff(shades) > 0)
    assert 5 <= len(LossScale(np.array([1e-40, 1e40])).levels) <= 12


def test_a_narrow_range_of_losses_is_linear():
    scale = LossScale(np.array([1.0, 3.0]))
    assert len(scale.levels) >= 5
    assert scale.height(np.array([2.0])) == pytest.approx([0.5])
    assert LossScale(np.array([2.0, 2.0])).height(np.array([2.0])) == [0]
    close = LossScale(np.array([2.30251, 2.30259])).labels()
    assert len(set(close)) == len(close) > 1


def test_contours_follow_the_level_sets():
    (line,) = contour_lines(landscape_of(lambda a, b: 10 + a + b / 2, 5, 7), 10)
    assert line @ [1, 0.5] == pytest.approx(0, abs=1e-9)
    assert np.ptp(line[:, 1]) == 2
    (circle,) = contour_lines(landscape_of(lambda a, b: 1 + a * a + b * b, 81, 81), 1.4)
    assert np.hypot(*circle.T) == pytest.approx(0.4**0.5, rel=0.01)
    assert np.hypot(*np.diff(circle, axis=0).T).sum() == pytest.approx(2 * np.pi * 0.4**0.5, 0.01)
    for sign in (-1, 1):
        saddle = landscape_of(lambda a, b, sign=sign: 5 + sign * a * b, 4, 4)
        assert len(contour_lines(saddle, 5.4)) == 2


def test_nan_counts_as_the_highest_loss():
    landscape = landscape_of(lambda a, b: 1 + a * a, 5, 5)
    expected = contour_lines(landscape, 1.9)
    landscape.loss[-1, -1] = np.nan
    assert len(expected) == 2
    np.testing.assert_equal(contour_lines(landscape, 1.9), expected)


def test_the_figures_show_names_directions_and_trajectories():
    landscape = landscape_of(lambda a, b: 0.1 + a * a + b * b, 21, 31, explained=[0.75, 0.125])
    contour, surface = contour_figure(landscape), surface_figure(landscape)
    for figure in (contour, surface):
        texts = texts_of(style.to_svg(figure))
        assert {"Loss landscape: a <b>", "one & $only$", "_other"} <= texts
        assert any(
            text.endswith("first principal direction, 75.0 % of the variance") for text in texts
        )
    axes = contour.axes[0]
    np.testing.assert_equal([line.get_xydata() for line in axes.lines], [PATH, 2 * PATH])
    ends = [marker.get_offsets()[0] for marker in axes.collections[-4:]]
    np.testing.assert_equal(np.array(ends), [PATH[0], PATH[-1], 2 * PATH[0], PATH[-1]])
    assert axes.get_xlim() == (-1, 1)
    axes = surface.axes[0]
    assert len(axes.collections[0].get_paths()) == 20 * 30
    inside, outside = (line.get_data_3d()[2] for line in axes.lines)
    heights = LossScale(landscape.loss).height(0.1 + (PATH**2).sum(axis=1))
    assert inside == pytest.approx(heights, abs=0.01)
    assert np.isnan(outside).tolist() == [True, False, False]


def test_a_fine_surface_is_downsampled():
    surface = surface_figure(landscape_of(lambda a, b: 1 + a + b, 301, 301))
    assert 50 * 50 <= len(surface.axes[0].collections[0].get_array()) <= 75 * 75


@pytest.mark.parametrize("loss", [2.0, np.inf])
def test_flat_and_infinite_landscapes_can_be_drawn(loss):
    landscape = landscape_of(lambda a, b: np.full_like(a, loss), 5, 5)
    for draw in (contour_figure, surface_figure):
        svg = style.to_svg(draw(landscape))
        assert "first random direction" in svg
        assert "nan" not in svg and "inf" not in svg


def test_the_command_draws_the_grid_that_it_saved(sandbox):
    sandbox.train("tiny", "training.epochs=2", "recording.snapshot_every=2steps")
    output = sandbox.command("landscape", "out", "--grid=5", "--png", "--json")
    result, folder = json.loads(output), sandbox.path / "out/landscape"
    assert result["files"][3:] == ["contour.svg", "contour.png", "surface.svg", "surface.png"]
    landscape = Landscape.read(folder)
    center = landscape.loss[landscape.beta == 0, landscape.alpha == 0]
    assert center == pytest.approx([result["loss_at_center"]])
    assert list(landscape.trajectories) == ["mean of all nodes"]
    for name in ("contour", "surface"):
        assert "mean of all nodes" in texts_of((folder / f"{name}.svg").read_text())
        assert (folder / f"{name}.png").read_bytes().startswith(b"\x89PNG")
