"""Computes arrival times with SimGrid's flow model. SimGrid runs once per process.

Reads JSON from standard input: `links` maps names to bytes per second, `routes` maps "from to"
to link names, and `messages` lists [from, to, seconds, data bytes, acknowledgment bytes] in send
order. Prints the time at which each message is transmitted and acknowledged.
"""

import json
import sys

import simgrid


def main():
    problem = json.load(sys.stdin)
    options = ["network/model:CM02", "network/crosstraffic:0", "network/TCP-gamma:0"]
    options += ["maxmin/precision:1e-12", "surf/precision:1e-12"]
    engine = simgrid.Engine(
        ["oracle", "--log=root.thres:error", *(f"--cfg={option}" for option in options)]
    )
    zone = simgrid.NetZone.create_full_zone("network")
    links = {name: zone.create_link(name, rate).seal() for name, rate in problem["links"].items()}
    names = sorted({name for ends in problem["routes"] for name in ends.split()})
    hosts = {name: zone.create_host(name, 1).seal() for name in names}
    for ends, route in problem["routes"].items():
        points = [hosts[name].netpoint for name in ends.split()]
        zone.add_route(
            *points, None, None, [simgrid.LinkInRoute(links[name]) for name in route], False
        )
    zone.seal()
    finished = {}

    def connection(source, destination):
        for index, (*ends, sent, data, acknowledgments) in enumerate(problem["messages"]):
            if ends == [source, destination]:
                if sent > simgrid.Engine.clock:
                    simgrid.this_actor.sleep_until(sent)
                sender, receiver = hosts[source], hosts[destination]
                flows = [
                    simgrid.Comm.sendto_async(sender, receiver, data),
                    simgrid.Comm.sendto_async(receiver, sender, acknowledgments),
                ]
                for flow in flows:
                    flow.wait()
                finished[index] = simgrid.Engine.clock

    for ends in problem["routes"]:
        simgrid.Actor.create(ends, hosts[names[0]], connection, *ends.split())
    engine.run()
    print(json.dumps([finished[index] for index in sorted(finished)]), flush=True)


if __name__ == "__main__":
    main()
