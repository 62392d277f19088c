"""Executes trials in processes of the runtime, several at a time.

A trial is one run of a study. A `Schedule` says which trials are due, and may stop poor ones early.
A position is a trial's progress in its unit, such as epoch 3. A trial `awaits_verdict` while early
stopping cannot yet compare it, because other trials have not reached its position.
"""

from __future__ import annotations

import json
import signal
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from .. import _callbacks, _files, _program
from .._errors import RunError
from .._termination import Termination
from .callbacks import TrialInfo, TrialRow
from .planning import Options
from .program import SEND_ROWS, Child
from .slurm import Allocation, JobStep
from .stopping import Schedule
from .trial import INTERRUPTED, LOST, Outcome, Trial, TrialFiles

#: The period of the pool's loop. A trial waits up to this long for the reply to each evaluation.
_POLL_SECONDS = 0.01
#: How long the loop waits for a further message of the same trial.
_ROW_SECONDS = 0.001
#: A trial is lost if it is killed, or Slurm cannot start it. It is then repeated, and fails after
#: this many losses. A job step that cannot start counts as one loss per minute, so the limit
#: outlasts the five minutes for which Slurm, by default, still assigns a dead node.
_LOSSES_MAX = 8
#: The study gives up if Slurm keeps all its trials queued for this long.
_STALL_SECONDS = 300


class TrialPool:
    """Runs the trials that the schedules ask for, each in its own process, `jobs` at a time.

    Attributes:
        jobs: The number of concurrent trials.
        interrupts: The number of times that the user asked to stop. After the first, running
            trials save their results; after the second, they exit at once.
        due, made: The number of executions scheduled and ended so far. Successive halving
            executes a trial once per rung, a position at which it compares the trials.
    """

    def __init__(self, options: Options, files: TrialFiles, log: Callable[[str], None]) -> None:
        self._options = options
        self._files = files
        self._log = log
        self._losses: Counter[Trial] = Counter()
        #: The last position of each node that the callbacks have seen.
        self._last_rows: defaultdict[Trial, dict[str, int]] = defaultdict(dict)
        self._active_at = time.monotonic()
        self._allocation = allocation = Allocation() if options.slurm else None
        self._threads = options.threads or (allocation.cpus_per_task if allocation else None)
        self.jobs = options.jobs or (allocation.tasks if allocation else 1)
        self.interrupts = 0
        self.due = 0
        self.made = 0

    def run(self, schedules: list[Schedule], on_end: Callable[[Trial], None]) -> None:
        """Return once all schedules are complete, or all trials have ended after an interrupt."""
        with self._counting_interrupts():
            while not self.interrupts:
                due = {trial: schedule for schedule in schedules for trial in schedule.due()}
                if not due:
                    break
                self.due += len(due)
                for trial in self._execute(due):
                    if trial.is_over or not self.interrupts:
                        self.made += 1
                        on_end(trial)

    def _execute(self, due: dict[Trial, Schedule]) -> Iterator[Trial]:
        """Run the trials in `due`, and yield each one when it has ended.

        Trials start in order, because early stopping may make a trial wait for the values of
        earlier ones. A lost or paused trial keeps its place in `due`, and so starts again.
        """
        running: dict[Trial, _Execution] = {}
        try:
            while running or (due and not self.interrupts):
                # Start trials until all job slots are taken.
                for trial in list(due):
                    if trial in running:
                        continue
                    if trial.is_over:  # decided by values from an earlier execution
                        del due[trial]
                        yield trial
                    elif len(running) == self.jobs or self.interrupts:
                        break
                    elif not trial.awaits_verdict:
                        # The job number selects the GPUs, so take one that has become free.
                        job = min(set(range(self.jobs)) - {other.job for other in running.values()})
                        running[trial] = _Execution(
                            trial, job, due[trial], self._files, self._start, self._pass_row
                        )
                time.sleep(_POLL_SECONDS)
                self._resolve_deadlock(list(running.values()))
                # Serve the running trials. One that ends may settle the early stopping of others.
                for trial, execution in list(running.items()):
                    _files.check_may_write(trial.folder)
                    if not execution.advance(self.interrupts):
                        continue
                    del running[trial]
                    if execution.loss_reason:
                        self._count_loss(execution)
                    due[trial].update()
                    if trial.outcome or not (execution.loss_reason or execution.is_paused):
                        del due[trial]
                        yield trial
        finally:
            for execution in running.values():
                execution.child.close()

    def _start(self, trial: Trial, job: int) -> Child:
        _files.make_directory(trial.folder)
        if not trial.is_partial:
            self._files.inputs.begin(trial.folder, trial.scenario, trial.cell.inputs)
        arguments = self._arguments(trial)
        if self._allocation:  # Slurm divides the cores and GPUs
            return JobStep(self._allocation, trial, arguments)
        return Child([*arguments, f"--job={job}", f"--jobs={self.jobs}"], trial.folder)

    def _pass_row(self, trial: Trial, fields: dict[str, str]) -> bool:
        """Give a row of metrics.csv to the callbacks, and return whether they end the trial."""
        # A resumed or repeated trial sends its earlier rows again.
        position, last = int(fields[trial.position_key]), self._last_rows[trial]
        if position <= last.get(fields["node"], -1):
            return False
        last[fields["node"]] = position
        candidate = dict(trial.candidate.values) if trial.candidate else None
        cell = trial.cell
        info = TrialInfo(trial.name, cell.method, cell.setting, trial.seed, candidate, trial.folder)
        return _callbacks.call(self._options.callbacks, fields, lambda row: TrialRow(row, info))

    def _resolve_deadlock(self, running: list[_Execution]) -> None:
        """Pause the started trials if all of them wait for trials that Slurm has queued.

        This happens under the median rule if fewer than `jobs` trials fit into the allocation.

        Raises:
            RunError: Slurm starts no trial, although none holds any resources.
        """
        started = [execution for execution in running if not execution.is_queued]
        if started or not running:
            self._active_at = time.monotonic()
        elif time.monotonic() - self._active_at > _STALL_SECONDS:
            raise RunError(
                f"--slurm: the job has had no free resources for {_STALL_SECONDS} s; another step "
                "holds them, or Slurm did not release them after a node failed; resume the study "
                "in a job of its own, without --no-kill",
                LOST,
            )
        if len(started) < len(running) and all(execution.is_blocked for execution in started):
            for execution in started:
                execution.is_paused = True

    def _count_loss(self, execution: _Execution) -> None:
        """Announce that a lost trial is repeated, or let it fail if it is lost too often."""
        trial, reason = execution.trial, execution.loss_reason
        self._losses[trial] += 1
        error = f"lost {_LOSSES_MAX} times, the last time because {reason}"
        if self._losses[trial] < _LOSSES_MAX:
            self._log(f"{trial.name}: repeating the run, because {reason}")
        elif execution.is_queued:  # the remaining trials would not start either
            raise RunError(f"{trial.name}: {error}; resume the study in a new job", LOST)
        else:
            trial.outcome = Outcome(LOST, error=error)

    def _arguments(self, trial: Trial) -> list[str]:
        options = self._options
        return [
            "study-trial",
            f"--scenario={trial.cell.base}",
            f"--out={trial.folder}",
            *([f"--threads={self._threads}"] if self._threads else []),
            *(f"--set={setting}" for setting in trial.settings),
            *(f"--plugin={file}" for file in options.plugins),
            *([f"--metric={trial.metric}"] if trial.reports_values else []),
            *([SEND_ROWS] if options.callbacks else []),
            *(["--resume"] if trial.is_partial else []),
        ]

    @contextmanager
    def _counting_interrupts(self) -> Iterator[None]:
        """Count signals in `interrupts` instead of raising, so that trials can save results."""

        def count(number: int, _frame: Any) -> None:
            # SIGTERM and SIGHUP can arrive several times for one cause, so only a repeated SIGINT
            # means that the user wants to exit at once.
            if number == signal.SIGINT or not self.interrupts:
                self.interrupts += 1
            if isinstance(deferred := handlers.get(number), Termination):
                deferred.is_requested = True

        numbers = [signal.SIGINT, signal.SIGTERM]
        if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # ignored under nohup
            numbers.append(signal.SIGHUP)
        is_main = threading.current_thread() is threading.main_thread()
        handlers: dict[int, Any] = {
            number: signal.getsignal(number) for number in numbers if is_main
        }
        for number in handlers:
            signal.signal(number, count)
        try:
            yield
        finally:
            for number, handler in handlers.items():
                signal.signal(number, handler or signal.SIG_DFL)


class _Execution:
    """The process of one running trial.

    With early stopping, the process reports its metric after each evaluation, and waits for a
    reply that says whether to continue. With callbacks, it does so for each row of metrics.csv.

    Attributes:
        job: A number below `TrialPool.jobs` that no other running trial has.
        is_paused: Set to stop the trial at its current evaluation, and resume it later.
        loss_reason: Why the trial was cut short from outside; empty if it was not.
    """

    def __init__(
        self,
        trial: Trial,
        job: int,
        schedule: Schedule,
        files: TrialFiles,
        start: Callable[[Trial, int], Child],
        pass_row: Callable[[Trial, dict[str, str]], bool],
    ) -> None:
        self.trial = trial
        self.job = job
        self.is_paused = False
        self.loss_reason = ""
        self._schedule = schedule
        self._pass_row = pass_row
        self._files = files
        self._interrupts = 0
        self._awaits_reply = False
        self._was_stopped = False
        self._error = ""
        if trial.reports_values:
            trial.values = {}  # a resumed run reports them again
            files.write_values(trial)
        self.child = start(trial, job)

    @property
    def is_blocked(self) -> bool:
        """Whether the trial is idle until earlier trials have caught up."""
        return self._awaits_reply and self.trial.awaits_verdict

    @property
    def is_queued(self) -> bool:
        return isinstance(self.child, JobStep) and self.child.is_queued

    def advance(self, interrupts: int) -> bool:
        """Forward interrupts and handle messages. Return whether the process has ended."""
        if self._interrupts < interrupts:
            self._interrupts += 1
            # Unlike SIGINT, SIGTERM is not ignored while a background process starts.
            self.child.send_signal(signal.SIGINT if self._interrupts > 1 else signal.SIGTERM)
        # Poll before reading, so that the last messages of an ended process are not missed.
        exit_code = self.child.poll()
        # The rows of an evaluation follow each other closely, each after the reply to the last one.
        patience, deadline = 0.0, time.monotonic() + _POLL_SECONDS
        while line := self.child.receive(patience):
            self._handle(json.loads(line))
            patience = _ROW_SECONDS if time.monotonic() < deadline else 0
        if exit_code is not None:
            self.child.close()
            self._end(exit_code)
            return True
        # Hold the reply back until early stopping has decided, unless the trial must stop anyway.
        must_stop = bool(self._interrupts) or self.is_paused
        if self._awaits_reply and (must_stop or not self.trial.awaits_verdict):
            self._awaits_reply = False
            self._was_stopped = must_stop or not self._schedule.continues(self.trial)
            self.child.send(not self._was_stopped)
        return False

    def _end(self, exit_code: int) -> None:
        """Record in the trial how its process ended, and whether it can be resumed."""
        self._files.inputs.end(self.trial.folder)
        if reason := self._cause_of_loss(exit_code):
            self.trial.is_partial = self._files.is_resumable(self.trial)
            if not (self._was_stopped or self._interrupts):
                self.loss_reason = reason
        else:
            self.trial.outcome = self._outcome(exit_code)
            self.trial.is_partial = self.trial.outcome is None and exit_code == INTERRUPTED

    def _cause_of_loss(self, exit_code: int) -> str:
        if isinstance(self.child, JobStep):
            return self.child.loss_reason
        if exit_code == -signal.SIGKILL:
            return "it was killed, possibly for lack of memory"
        is_interrupted = exit_code in (INTERRUPTED, -signal.SIGTERM, -signal.SIGINT, -signal.SIGHUP)
        is_asked = self._was_stopped or self._interrupts
        return "it was interrupted" if is_interrupted and not is_asked else ""

    def _handle(self, message: dict[str, Any]) -> None:
        if "node" in message:
            # Stopping a trial adds a partial evaluation, which resuming it would replace.
            is_stopping = self._was_stopped or self._interrupts
            is_partial = is_stopping and int(message[self.trial.position_key]) > self.trial.position
            self.child.send(not is_partial and self._pass_row(self.trial, message))
            return
        if "error" in message:
            self._error = message["error"]
            return
        position = message["position"]
        # A run that cannot be resumed starts over, possibly after it has reported values.
        earlier = {at: value for at, value in self.trial.values.items() if at < position}
        self.trial.values = earlier | {position: float(message["value"])}
        self._files.write_values(self.trial)
        self._schedule.update()
        self._awaits_reply = True

    def _outcome(self, exit_code: int) -> Outcome | None:
        """Return how the run ended, or None if it is incomplete because the study stopped it."""
        if (self._was_stopped or self._interrupts) and (exit_code == INTERRUPTED or exit_code < 0):
            return None
        # A short run can finish before it notices the request to stop. It has then not reported all
        # its values, so it does not count as complete.
        if exit_code == 0 and self._was_stopped and self.trial.position < self.trial.length:
            return None
        # A run that failed to start leaves an earlier summary in place.
        outcome = None if self._error else self._files.read_outcome(self.trial)
        if outcome and outcome.exit_code == exit_code:
            return outcome
        return Outcome(
            max(exit_code, 1), error=self._error or _program.error_message(exit_code, "")
        )
