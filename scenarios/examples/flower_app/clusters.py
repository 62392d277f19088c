"""An ordinary Flower app: an MLP classifies synthetic clusters, of which each client has three."""

import torch
from flwr.app import ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp, strategy
from torch.nn.functional import cross_entropy

CLASSES, FEATURES, SAMPLES, BATCH_SIZE = 10, 32, 160, 16
CENTERS = 0.5 * torch.randn(CLASSES, FEATURES, generator=torch.Generator().manual_seed(0))

client_app = ClientApp()
server_app = ServerApp()


def make_model(arrays=None):
    model = torch.nn.Sequential(
        torch.nn.Linear(FEATURES, 64), torch.nn.ReLU(), torch.nn.Linear(64, CLASSES)
    )
    if arrays:
        model.load_state_dict(arrays.to_torch_state_dict())
    return model


def make_data(first_class, classes, seed):
    """Returns inputs [SAMPLES, FEATURES] and their labels, from `classes` consecutive classes."""
    generator = torch.Generator().manual_seed(seed)
    labels = (first_class + torch.randint(classes, (SAMPLES,), generator=generator)) % CLASSES
    return CENTERS[labels] + torch.randn(SAMPLES, FEATURES, generator=generator), labels


def fit(model, client, lr):
    """Trains for one epoch, and returns the mean loss."""
    optimizer, losses = torch.optim.SGD(model.parameters(), lr), []
    inputs, labels = make_data(client, 3, seed=2 * client + 2)
    for batch in torch.arange(SAMPLES).split(BATCH_SIZE):
        optimizer.zero_grad()
        loss = cross_entropy(model(inputs[batch]), labels[batch])
        loss.backward()
        optimizer.step()
        losses.append(loss.item())
    return sum(losses) / len(losses)


@torch.no_grad()
def measure(model, inputs, labels):
    logits = model(inputs)
    accuracy = (logits.argmax(1) == labels).float().mean()
    return {"loss": cross_entropy(logits, labels).item(), "accuracy": accuracy.item()}


@client_app.train()
def train(message, context):
    model = make_model(message.content["arrays"])
    loss = fit(model, context.node_config["partition-id"], message.content["config"]["lr"])
    metrics = MetricRecord({"loss": loss, "num-examples": SAMPLES})
    content = RecordDict({"arrays": ArrayRecord(model.state_dict()), "metrics": metrics})
    return Message(content, reply_to=message)


@client_app.evaluate()
def evaluate(message, context):
    client = context.node_config["partition-id"]
    metrics = measure(make_model(message.content["arrays"]), *make_data(client, 3, 2 * client + 3))
    content = RecordDict({"metrics": MetricRecord(metrics | {"num-examples": SAMPLES})})
    return Message(content, reply_to=message)


@server_app.main()
def main(grid, context):
    config, test_set = context.run_config, make_data(0, CLASSES, seed=1)
    torch.manual_seed(0)
    result = getattr(strategy, config["strategy"])(
        fraction_train=config["fraction"], fraction_evaluate=config["fraction"]
    ).start(
        grid,
        ArrayRecord(make_model().state_dict()),
        config["rounds"],
        train_config=ConfigRecord({"lr": config["lr"]}),
        evaluate_fn=lambda _, arrays: MetricRecord(measure(make_model(arrays), *test_set)),
    )
    if config["save-to"]:
        torch.save(result.arrays.to_torch_state_dict(), config["save-to"])
