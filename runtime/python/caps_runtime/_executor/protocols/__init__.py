"""The executor of a protocol or compressor that is written in Python."""
