"""The directory that the program's child processes have on PYTHONPATH."""
