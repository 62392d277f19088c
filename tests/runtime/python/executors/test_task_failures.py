"""Errors in tasks, and executors that crash or hang."""

import pytest


def failing(how):
    return f"task={{python='small.py:failing', options={{how='{how}'}}}}"


@pytest.mark.parametrize(
    ("how", "code", "messages"),
    [
        ("exception", 1, ['small.py", line', "ValueError: bad batch"]),
        ("constant", 1, ["Task(state=['3.table'])"]),
        ("crash", 5, ["killed by signal 11; giving up", "in fail"]),
        ("hang", 5, ["did not respond within 3s", "in fail"]),
    ],
)
@pytest.mark.matrix(7)
def test_a_failed_step_is_located_and_keeps_the_results(sandbox, how, code, messages):
    output = sandbox.train("ring", failing(how), "task.timeout=3s", code=code)
    for message in ["node 0 at step 5", *messages]:
        assert message in output
    assert "one sample" not in output
    assert {"1", "2"} <= {row["epoch"] for row in sandbox.metrics()}
    assert sandbox.weights()["1.num_batches_tracked"] == 4


@pytest.mark.parametrize(
    ("setting", "message"),
    [
        (failing("hidden_state"), "state that cannot be kept per node"),
        (failing("version"), "protocol version 0"),
        ("task.python=small.py:typo", "has no function 'typo'"),
        ("task.python=typo.py:make_task", "expected a Python file"),
    ],
)
@pytest.mark.matrix(2)
def test_invalid_tasks_are_refused_before_training(sandbox, setting, message):
    assert message in sandbox.train("ring", setting, code=2)


@pytest.mark.parametrize(
    ("kind", "size", "code", "advice", "remedy"),
    [
        ("sampler", 4, 2, "set training.drop_last = true", "training.drop_last=true"),
        ("stream", 4, 1, "set training.drop_last = true", "training.drop_last=true"),
        ("no_buffers", 4, 1, "set training.drop_last = true", "training.drop_last=true"),
        ("stream", 1, 2, "increase training.batch_size", "training.batch_size=3"),
        ("evaluation", 4, 1, "choose an evaluation.batch_size", "evaluation.batch_size=3"),
        ("batch_sampler", None, 1, "make Task.batch_sampler yield at least two", None),
    ],
)
def test_a_batch_of_one_sample_names_a_remedy_that_works(sandbox, kind, size, code, advice, remedy):
    (sandbox.path / "s.toml").write_text("nodes.count = 1\ntraining.steps = 4")
    settings = [
        f"task={{python='single_sample.py:make_task', options={{kind='{kind}'}}}}",
        *([f"training.batch_size={size}"] if size else []),
    ]
    assert advice in sandbox.train("s", *settings, code=code)
    if remedy:
        sandbox.train("s", *settings, remedy, out="repaired")


def test_a_failed_evaluation_stops_the_run_and_keeps_the_weights(sandbox):
    output = sandbox.train("ring", failing("evaluation"), "training.epochs=100", code=1)
    assert "after step 4: the task raised ZeroDivisionError" in output
    assert sandbox.weights()["1.num_batches_tracked"] == 4


def test_a_missing_interpreter_is_explained(sandbox):
    sandbox.environment["CAPS_PYTHON"] = "no-such-python"
    assert "set CAPS_PYTHON" in sandbox.train("ring", code=2)


def test_a_busy_executor_and_its_children_die_with_the_program(sandbox):
    process = sandbox.start("--scenario=ring.toml", "--threads=1", f"--set={failing('hang')}")
    assert any("hanging" in line for line in process.stdout)
    process.kill()
    process.communicate(timeout=30)  # a survivor would keep the output open
