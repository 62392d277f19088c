"""The official Fashion-MNIST files. As a script, writes them to the directory in its argument."""

import os
import sys
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
DOWNLOAD = Path(os.environ.get("CAPS_DATA_DIR") or CACHE / "caps/datasets", "fashion_mnist")
PACKAGE = Path("/usr/share/datasets/fashion-mnist")


def official_files():
    """Returns contents by name. Debian's copies differ only in the gzip header's name and time."""
    if not PACKAGE.exists():
        return {path.name: path.read_bytes() for path in DOWNLOAD.iterdir() if path.suffix == ".gz"}
    # Restoring the official header, with its time stamp, gives the official checksums.
    result = {}
    for file in PACKAGE.glob("*.gz"):
        time = "dee9a759" if file.name.startswith("train") else "f3e9a759"
        header = bytes.fromhex(f"1f8b0808 {time} 0003") + file.stem.encode() + b"\0"
        result[file.name] = header + file.read_bytes()[10:]
    return result


if __name__ == "__main__":
    for name, content in official_files().items():
        Path(sys.argv[1], name).write_bytes(content)
