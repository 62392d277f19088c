"""Reports on finished runs. The runtime reads and analyzes a run; this package presents it."""
