"""Draws the results of study.py."""

import numpy as np
from matplotlib import rc_context
from matplotlib.figure import Figure
from matplotlib.ticker import NullLocator

FASTER, SLOWER, ALONE = "#0072b2", "#a8b1bb", "#d55e00"


@rc_context({"font.size": 9, "svg.fonttype": "none", "svg.hashsalt": "gpt"})
def draw(results, target_loss, host_profile, file):
    """Draws a panel of bars for each network, with the mean and the range over the seeds."""
    methods = list(results.method.unique())
    alone = results[results.method == "one node"].minutes.mean()
    figure = Figure(figsize=(9.6, 3.6), layout="constrained")
    panels = figure.subplots(1, results.network.nunique(), sharex=True, sharey=True)
    for axes, (network, rows) in zip(panels, results.groupby("network", sort=False)):
        for method, minutes in rows.groupby("method").minutes:
            y, mean = methods.index(method), minutes.mean()
            if not np.isfinite(mean):
                axes.text(6, y, "not reached", va="center")
                continue
            color = ALONE if method == "one node" else FASTER if mean < alone else SLOWER
            axes.barh(y, mean, color=color, height=0.7)
            axes.plot([minutes.min(), minutes.max()], [y, y], color="black", linewidth=0.8)
            axes.text(1.15 * minutes.max(), y, f"{mean:.0f}", va="center")
        axes.set(title=network, xscale="log", xlim=(5, 6000), xlabel="simulated minutes")
        axes.set_xticks([10, 100, 1000], ["10", "100", "1,000"])
        axes.xaxis.set_minor_locator(NullLocator())
        axes.spines[["top", "right"]].set_visible(False)
    panels[0].set_yticks(range(len(methods)), methods)
    panels[0].invert_yaxis()
    figure.suptitle(
        f"Time to a proxy's test loss of {target_loss}, projected to 1 B parameters on eight "
        f"A100s with {host_profile} hosts (blue: faster than one node)"
    )
    figure.savefig(file, metadata={"Date": None})
