"""Protocols that reply late or twice, for test_replies.py."""

import torch

import caps_runtime as caps
from roles import AsyncSgd


class Asker(caps.Protocol):
    """Node 0 asks node 1 in each step. Node 1 keeps the first request, and replies to it later."""

    answers_first = caps.option(True, "whether the first request is also answered at once")
    answers_others = caps.option(True, "whether the other requests are answered")
    late_reply_at = caps.option(0, "the number of requests after which the kept one is answered")
    state = {"kept": caps.State(0, shape=(2,), dtype=torch.int64), "seen": caps.State(0)}

    def start(self, node):
        if node.id == 0:
            node.request(1, self.answer, then=self.proceed, deadline=0.5, required=False)

    def proceed(self, node):
        if node.finish_step():
            self.start(node)

    @caps.on_message
    def answer(self, node, event):
        if node.state["seen"] == 0:
            node.state["kept"] = torch.tensor(event.request)
        if self.answers_others if node.state["seen"] > 0 else self.answers_first:
            node.reply()
        if node.state["seen"] == self.late_reply_at:
            node.reply(to=node.state["kept"].tolist())
        node.state["seen"] += 1
        node.finish_step()


class RepeatingServer(AsyncSgd):
    def receive_push(self, node, event):
        super().receive_push(node, event)
        node.workers.reply(event.sender)
