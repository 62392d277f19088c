"""Reports on finished runs. The program reads and analyzes a run; this package presents it."""
