"""PDMM with an adaptive optimizer, which the published programs lack, against PyTorch."""

from torch.testing import assert_close

from tasks import pdmm_ring, replicas


def test_pdmm_isvr_follows_adamw_with_a_proximal_step(sandbox):
    nodes, steps = pdmm_ring.NODES, 40
    positions = [
        value
        for node in range(nodes)
        for value in (node, (node + 1) % nodes, pdmm_ring.exchange_step(node))
    ]
    sandbox.train(
        "ring",
        f"nodes.count={nodes}",
        "task.python=replicas.py:make_task",
        "task.options.dtype=float64",
        f"protocol={{name='pdmm_isvr', piw={pdmm_ring.PIW}}}",
        f"communication={{kind='round', steps={pdmm_ring.ROUND}, positions={positions}}}",
        f"training={{batch_size={replicas.SAMPLES}, steps={steps}, max_grad_norm=1.0}}",
        "optimizer={name='adamw', lr=0.02, beta1=0.5, beta2=0.99, weight_decay=0.1}",
        "optimizer.decay_weights_only=true",
        "lr_schedule={kind='constant', warmup=10}",
    )

    def loss(model, rank):
        return replicas.loss(model, rank, "float64")

    *_, models = pdmm_ring.train(replicas.make_model("float64"), loss, steps, lr=0.02, warmup=10)
    for rank, model in enumerate(models):
        weights = sandbox.weights(node=rank)
        for key, expected in model.named_parameters():
            assert_close(weights[key], expected.detach(), atol=1e-10, rtol=0)
