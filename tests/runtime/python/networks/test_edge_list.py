"""Topologies from files that NetworkX writes, and the keys of single edges."""

import json

import networkx as nx
import pandas as pd
import pytest

EDGES = "topology.kind=edges", "topology.file=graph.edges"


def check(sandbox, *settings, scenario="protocols.toml", code=0):
    arguments = [f"--set={setting}" for setting in settings]
    return sandbox.command("check", scenario, *arguments, code=code)


def resolved(sandbox, *settings):
    arguments = [f"--set={setting}" for setting in settings]
    return json.loads(sandbox.command("check", "protocols.toml", "--json", *arguments))["scenario"]


def used_edges(sandbox, graph, *settings):
    """Trains on the file, and returns the directed edges that carried messages."""
    sandbox.train("protocols", *EDGES, f"nodes.count={len(graph)}", "training.steps=3", *settings)
    edges = pd.read_csv(sandbox.path / "out/edges.csv")
    return set(zip(edges["from"], edges["to"]))


@pytest.mark.parametrize("options", [{}, {"data": False}, {"delimiter": ","}, {"delimiter": "\t"}])
@pytest.mark.matrix(4)
def test_messages_follow_the_edges(sandbox, options):
    graph = nx.barabasi_albert_graph(12, 2, seed=1)
    nx.write_edgelist(graph, sandbox.path / "graph.edges", **options)
    assert used_edges(sandbox, graph) == set(graph.to_directed().edges)


def test_directed_graph(sandbox):
    graph = nx.DiGraph([(0, 1), (1, 0), (1, 2), (2, 3), (3, 0)])
    nx.write_edgelist(graph, sandbox.path / "graph.edges")
    assert "as line 1 and line 2; edges are undirected" in check(sandbox, *EDGES, code=2)
    settings = "topology.directed=true", "topology.mixing=uniform"
    assert used_edges(sandbox, graph, *settings) == set(graph.edges)


def test_a_compressed_update_must_not_be_lost_on_a_one_way_edge(sandbox):
    (sandbox.path / "graph.edges").write_text("0 1\n1 0\n1 2\n2 3\n3 0\n")
    settings = *EDGES, "nodes.count=4", "topology.directed=true", "topology.mixing=uniform"
    settings += ("protocol={name='dsgd', compressor='top_k'}",)
    for loss in "link.message_loss=0.1", "edge=[{from=1, to=2, message_loss=0.1}]":
        assert "lost on a one-way edge" in check(sandbox, *settings, loss, code=2)
    output = check(sandbox, *settings, "edge=[{from=0, to=1, message_loss=0.1}]")
    assert "note: edge[0].message_loss: dsgd does not tolerate" in output


@pytest.mark.parametrize(("count", "directed"), [("5\n", "false"), ("", "false"), ("", "true")])
@pytest.mark.matrix(3)
def test_edges_in_both_directions_are_undirected(sandbox, count, directed):
    """With the node count in its first line, the file has the format of decentralizepy."""
    graph = nx.lollipop_graph(3, 2)
    file = sandbox.path / "graph.edges"
    nx.write_edgelist(graph, file)
    used_edges(sandbox, graph)
    expected = (sandbox.path / "out/0.safetensors").read_bytes()
    file.write_text(
        count
        + "".join(f"{source} {destination}\n" for source, destination in graph.to_directed().edges)
    )
    settings = *EDGES, "nodes.count=5", "training.steps=3", f"topology.directed={directed}"
    sandbox.train("protocols", *settings, out="both")
    assert (sandbox.path / "both/0.safetensors").read_bytes() == expected


@pytest.mark.parametrize(
    ("text", "remedy"),
    [
        ("3\n0 1\n1 2", "node count 3, but the scenario has 4 nodes; set nodes.count = 3"),
        ("0 1\n1 2\n2 3\n3 4\n4 5", "nodes are 0 to 3; set nodes.count = 6"),
        ("0 1\n1 2", "add one, or set nodes.count = 3"),
        ("4\n1 2\n2 3\n3 4", "nodes are 0 to 3; relabel"),
        ("4 3\n0 1\n1 2\n2 3", "edge counts, start it with #"),
        ("source,target\n0,1", "start a header line with #"),
        ("0.0 1.0", "write ids as integers"),
        ("0 1\n1 0\n1 2\n2 3", "all in both directions (1 - 2 has no reverse)"),
        ("0 1\n1 2\n2 3\n0 1", "as line 1 and line 4; remove one"),
    ],
)
@pytest.mark.matrix(3)
def test_errors_name_the_remedy(sandbox, text, remedy):
    (sandbox.path / "graph.edges").write_text(text)
    assert remedy in check(sandbox, *EDGES, code=2)


@pytest.mark.parametrize("write", [nx.write_edgelist, nx.write_weighted_edgelist])
@pytest.mark.matrix(2)
def test_weights_are_ignored_only_on_request(sandbox, write):
    graph = nx.karate_club_graph()
    nx.set_edge_attributes(graph, 0.5, "weight")
    write(graph, sandbox.path / "graph.edges")
    assert "graph.edges:1: weights and" in check(sandbox, *EDGES, "nodes.count=34", code=2)
    used = used_edges(sandbox, graph, "topology.ignore_attributes=true")
    assert used == set(graph.to_directed().edges)


def test_comments_and_line_endings(sandbox):
    file = sandbox.path / "graph.edges"
    file.write_bytes(b"# a path\r\n\r\n0 1 # first\r\n  1  2\r\n2 3 {}")
    graph = nx.read_edgelist(file, nodetype=int)
    assert used_edges(sandbox, graph) == set(graph.to_directed().edges)


@pytest.mark.parametrize(
    ("graph", "message"),
    [
        (nx.grid_2d_graph(2, 2), ':1: expected a node id, found "(0"; relabel'),
        (nx.path_graph("abcd"), ':1: expected a node id, found "a"; relabel'),
        (nx.path_graph([1, 2, 3, 4]), ":3: there is no node 4, nodes are 0 to 3"),
        (nx.path_graph(3), ": node 3 has no edge"),
        (nx.Graph([(0, 1), (1, 1), (2, 3)]), ":2: edge 1 - 1 is a self-loop"),
        (nx.MultiGraph([(0, 1), (0, 1), (2, 3)]), ":2: edges: edge 0 - 1 is given twice"),
    ],
)
@pytest.mark.matrix(3)
def test_unusable_graphs(sandbox, graph, message):
    nx.write_edgelist(graph, sandbox.path / "graph.edges")
    assert "graph.edges" + message in check(sandbox, *EDGES, code=2)


def test_unusable_files(sandbox):
    assert "expected an edge list" in check(sandbox, *EDGES, code=2)
    (sandbox.path / "graph.edges").write_text("0 1\n2\n")
    assert "graph.edges:2: expected two node ids" in check(sandbox, *EDGES, code=2)
    assert "conflicts with" in check(sandbox, *EDGES, "topology.edges=[0, 1]", code=2)
    nx.write_edgelist(nx.path_graph(4), str(sandbox.path / "graph.gz"))
    assert "expected uncompressed" in check(sandbox, *EDGES, "topology.file=graph.gz", code=2)


def test_the_file_is_pinned(sandbox):
    nx.write_edgelist(nx.path_graph(4), sandbox.path / "graph.edges")
    sandbox.train("protocols", *EDGES)
    assert "all as recorded" in sandbox.command("replay", "out/run.caps", "--verify")
    nx.write_edgelist(nx.cycle_graph(4), sandbox.path / "graph.edges")
    assert "content does not match" in check(sandbox, scenario="out/scenario.toml", code=2)
    assert "4 edges" in check(sandbox, "topology.file=graph.edges", scenario="out/scenario.toml")


def test_bandwidth_with_a_unit(sandbox):
    edges = "edge=[{from=0, to=1, bandwidth='2.5kB/s'}, {from=1, to=2, bandwidth='unlimited'}]"
    scenario = resolved(sandbox, "link.bandwidth=20Mbit/s", edges)
    assert scenario["link"]["bandwidth"] == "20Mbit/s"
    assert [edge["bandwidth"] for edge in scenario["edge"]] == ["20kbit/s", "unlimited"]
    # The saved scenario does not round.
    assert resolved(sandbox, "link.bandwidth=1MiB/s")["link"]["bandwidth"] == "1048576B/s"
    (sandbox.path / "bad.toml").write_text('[[edge]]\nto = 1\nbandwidth = "20Mb"\n')
    output = check(sandbox, scenario="bad.toml", code=2)
    assert "bad.toml:3:13: edge[0].bandwidth: '20Mb' is not a valid bandwidth" in output


def test_an_edge_overrides_the_message_loss(sandbox):
    output = check(sandbox, "link.message_loss=0.25", "edge=[{from=0, to=1, message_loss=0.5}]")
    assert "message_loss = 0.25\n" in output
    assert "message_loss = 0.5\n" in output
